// The table of objects, and the rules for when an object must end. See objects.hpp.
#include "clusterd/programs/guard/objects.hpp"

#include "clusterd/programs/guard/cgroup.hpp"
#include "clusterd/programs/guard/freeze.hpp"
#include "clusterd/programs/guard/guard.hpp"
#include "clusterd/programs/guard/log.hpp"
#include "clusterd/programs/guard/memory.hpp"

#include <sys/wait.h>
#include <algorithm>

namespace clusterd::guard {
namespace {

using ObjectState = OwnedObject::State;

// A runtime needs longer than the short interval between creating a guest's process and letting the guest run.
constexpr std::int64_t expected_guest_interval = 5 * ms;
constexpr std::int64_t banned_guest_interval = 250 * ms;
constexpr std::int64_t late_start_limit = 300 * second;
constexpr std::int64_t late_start_limit_in_sweep = 3 * second;
constexpr std::int64_t query_reuses_search_for = 100 * ms;

std::array<OwnedObject, max_objects> objects;
std::int64_t last_guest_search = 0;

OwnedObject* object_of(char const* resource) {
    for (OwnedObject& object : objects)
        if (object.resource == resource) return &object;
    return nullptr;
}

OwnedObject* free_object() {
    return object_of("");
}

bool is_banned(OwnedObject const& object) {
    return !object.resource.empty() && object.state == ObjectState::banned;
}

void forget_object(OwnedObject& object) {
    Name const resource = object.resource;
    object = {};
    record(resource.s);
}

void ban_guest(OwnedObject& guest) {
    if (guest.state == ObjectState::starting) guest.expected_until = boot_now() + late_start_limit;
    guest.state = ObjectState::banned;
}

// The worker creates this marker while the resource's group is in maintenance on this node.
bool may_be_started_by_hand(OwnedObject const& guest) {
    Path marker;
    marker.add("%s/units/%s/maintenance", g.options.run_dir.s, guest.resource.s);
    return g.shared != nullptr && !g.stop.active && permit_holds(boot_now()) && access(marker.s, F_OK) == 0;
}

// Without these markers, systemd refuses the container's scope (clusterd/platform/os/container_lock.hpp).
void close_lock_of(OwnedObject const& container) {
    Path launch, maintenance;
    launch.add("%s/launches/%s", g.options.run_dir.s, container.resource.s);
    maintenance.add("%s/units/%s/maintenance", g.options.run_dir.s, container.resource.s);
    unlink(launch.s);
    unlink(maintenance.s);
}

char const* noun_for(ObjectKind kind) {
    constexpr std::array<char const*, object_kinds> nouns{"container",    "virtual machine", "encrypted volume",
                                                          "volume group", "mount",           "mount"};
    return nouns[static_cast<std::size_t>(kind)];
}

void report_banned_guest(OwnedObject& guest) {
    if (!guest.was_gone) return;
    guest.was_gone = false;
    log(Level::warning,
        "resource %s: killed the %s, which started while the resource is offline on this node. For a manual start, first run "
        "'clusterctl maintenance on' for the resource's group, and use the node that owns the group",
        guest.resource.s, noun_for(guest.kind));
}

// A guest that is being started may still get a cgroup that is not frozen.
bool is_frozen_object(OwnedObject const& object) {
    bool const is_settled = object.kind == ObjectKind::container ? object.state == ObjectState::active : !is_guest(object.kind);
    return is_settled && is_frozen(object.resource.s);
}

bool guest_must_die(OwnedObject& guest) {
    if (!is_banned(guest)) return false;
    if (!may_be_started_by_hand(guest)) {
        report_banned_guest(guest);
        return true;
    }
    guest.state = ObjectState::active;
    record(guest.resource.s);
    return false;
}

void search_all_guests() {
    search_guests(objects.begin(), objects.end(), guest_must_die);
    for (OwnedObject& guest : objects)
        if (!guest.resource.empty()) guest.was_gone = is_banned(guest) && !guest.present;
    last_guest_search = boot_now();
}

bool is_valid_object_name(ObjectKind kind, char const* name) {
    std::size_t const length = std::strlen(name);
    for (auto const* character = reinterpret_cast<unsigned char const*>(name); *character != 0; ++character)
        if (*character < ' ' || (*character == ' ' && kind != ObjectKind::mount) || *character == '\\' || *character == 0x7f)
            return false;
    if (kind == ObjectKind::container) return length == 64 && std::strspn(name, "0123456789abcdef") == length;
    if (kind == ObjectKind::mapping || kind == ObjectKind::volume_group)
        return length > 0 && length < 128 && std::strchr(name, '/') == nullptr;
    return length > 1 && length <= max_object_name && name[0] == '/';
}

struct ObjectRequest {
    char const* resource;
    ObjectAction action;
    ObjectKind kind;
    char const* name;
    std::uint64_t sender;
};

// The result is never 0, and differs for each new process in the same slot.
std::uint64_t client_identity(int slot) {
    return (std::uint64_t{ref(slot).generation} << 32U) | static_cast<std::uint32_t>(slot + 1);
}

// After a resource has been renamed, the ban under the old name must not kill the guest.
void take_guest_from_other_resource(ObjectRequest const& request, Line& why) {
    for (OwnedObject& other : objects) {
        if (other.resource.empty() || other.resource == request.resource || !(other.name == request.name)) continue;
        if (is_banned(other))
            forget_object(other);
        else
            why.add("%.100s already belongs to the resource %.100s", request.name, other.resource.s);
    }
}

// The client that has announced a start sends `found` only after its start command has exited, so no late start is expected then.
// Another client, such as the successor of a killed agent host, cannot know that.
void adopt_found_object(OwnedObject& object, bool is_new, std::uint64_t sender) {
    if (!is_guest(object.kind)) {
        object.state = ObjectState::active;
        return;
    }
    if (is_new) object.state = permit_holds(boot_now()) ? ObjectState::active : ObjectState::banned;
    if (object.state == ObjectState::starting && object.starter == sender) object.state = ObjectState::active;
    search_all_guests();
    if (!object.present) {
        ban_guest(object);
    } else if (!is_banned(object)) {
        object.state = ObjectState::active;
        object.expected_until = 0;
    }
}

// The daemon may refuse a new start because it is still working on an interrupted start, and may complete that start later.
void keep_expecting_earlier_start(OwnedObject& guest, OwnedObject earlier) {
    ban_guest(earlier);
    guest.expected_until = earlier.expected_until;
}

void own_object(ObjectRequest const& request, Line& why) {
    if (refused(request.name, request.resource, request.action == ObjectAction::start, why)) return;
    OwnedObject* const known = object_of(request.resource);
    OwnedObject* const object = known != nullptr ? known : free_object();
    if (!is_valid_object_name(request.kind, request.name))
        why.add("'%.200s' is not a valid name for this kind of object", request.name);
    else if (object == nullptr)
        why.add("the limit of %zu containers, machines, volumes and mounts per node is reached", max_objects);
    else if (request.kind == ObjectKind::container && cgroup2_mount() == nullptr)
        why.set("no cgroup v2 is mounted, so clusterd could not kill the container");
    else if (is_guest(request.kind))
        take_guest_from_other_resource(request, why);
    if (object == nullptr || !why.empty()) return;
    OwnedObject const before = *object;
    bool const is_new = known == nullptr || known->kind != request.kind || !(known->name == request.name);
    if (is_new || request.action == ObjectAction::start) *object = {};
    object->resource.set(request.resource);
    object->name.set(request.name);
    object->kind = request.kind;
    object->unconfigured = false;
    if (request.action == ObjectAction::start) object->starter = request.sender;
    if (request.action == ObjectAction::start && !is_new && is_guest(request.kind)) keep_expecting_earlier_start(*object, before);
    if (request.action == ObjectAction::found) adopt_found_object(*object, is_new, request.sender);
    if (record(request.resource)) return;
    why.add("%.200s can't be recorded in %.100s/owned; nothing was done", request.name, g.options.run_dir.s);
    *object = before;
}

void release_object(OwnedObject& object, ObjectAction action) {
    if (action == ObjectAction::forget) {
        object.unconfigured = is_banned(object);
        if (object.unconfigured && object.expected_until <= boot_now()) forget_object(object);
    } else if (is_guest(object.kind)) {
        ban_guest(object);
        search_all_guests();
        record(object.resource.s);
    } else if (!g.stop.active) {
        forget_object(object);
    }
}

void answer_object_status(int slot, std::uint64_t id, char const* resource, Line const& refusal) {
    OwnedObject const* const object = refusal.empty() ? object_of(resource) : nullptr;
    bool const guest = object != nullptr && is_guest(object->kind);
    bool const may_reuse = guest && object->present && boot_now() < last_guest_search + query_reuses_search_for;
    if (guest && !may_reuse) search_all_guests();
    std::array<char, sizeof(Header) + sizeof(Line) + 16> bytes{};
    Packer packer{bytes.data(), bytes.size()};
    packer.header(Message::answer, id);
    packer.text(refusal.s);
    packer.number(object != nullptr ? 1 : 0);
    packer.number(object != nullptr && (guest ? object->present : storage_is_present(*object)) ? 1 : 0);
    packer.number(object != nullptr && is_banned(*object) ? 1 : 0);
    send_to(slot, bytes.data(), packer.size);
}

ObjectLine object_line(OwnedObject const& object) {
    bool const expected = is_banned(object) && object.expected_until > boot_now();
    ObjectLine line;
    line.add("object %s %u %u %d %s\n", object.resource.s, static_cast<unsigned>(object.kind), static_cast<unsigned>(object.state),
             expected ? 1 : 0, object.name.s);
    return line;
}

}  // namespace

// A refusal is part of a successful answer, so that the client can tell it from the error of a guard that knows no objects.
void do_track_object(int slot, std::uint64_t id, Unpacker& request) {
    char const* const resource = request.text();
    std::uint32_t const action = request.number();
    std::uint32_t const kind = request.number();
    ObjectRequest const wanted{resource, static_cast<ObjectAction>(action), static_cast<ObjectKind>(kind), request.text(),
                               client_identity(slot)};
    Line why;
    if (!request.complete() || action >= object_actions || kind >= object_kinds || !safe_name(resource))
        why.set("track_object: the request is malformed");
    else if (wanted.action == ObjectAction::start || wanted.action == ObjectAction::found)
        own_object(wanted, why);
    else if (OwnedObject* const object = object_of(resource); object != nullptr && wanted.action != ObjectAction::query)
        release_object(*object, wanted.action);
    answer_object_status(slot, id, resource, why);
}

bool any_object_may_run() {
    for (OwnedObject const& object : objects)
        if (!object.resource.empty() && !is_banned(object)) return true;
    return false;
}

bool all_running_objects(bool (*holds)(char const* resource)) {
    return std::ranges::all_of(objects, [holds](OwnedObject const& each) { return is_banned(each) || holds(each.resource.s); });
}

int count_guests_of(char const* resource) {
    OwnedObject* const guest = object_of(resource);
    if (guest == nullptr || !is_guest(guest->kind)) return 0;
    search_guests(guest, guest + 1, guest_must_die);
    return guest->present ? 1 : 0;
}

void kill_guest_of(char const* resource) {
    if (OwnedObject* const guest = object_of(resource)) search_guests(guest, guest + 1, [](OwnedObject&) { return true; });
}

void freeze_guests() {
    for (OwnedObject& object : objects)
        if (!object.resource.empty() && is_guest(object.kind) && is_frozen_object(object))
            search_guests(&object, &object + 1, [](OwnedObject&) { return false; }, freeze_cgroup_of);
}

void end_objects() {
    for (OwnedObject& object : objects) {
        if (object.resource.empty() || !is_guest(object.kind)) continue;
        if (!is_frozen_object(object)) ban_guest(object);
        if (object.kind == ObjectKind::container) close_lock_of(object);
    }
    search_all_guests();
    for (OwnedObject& object : objects) {
        if (object.resource.empty() || is_guest(object.kind) || object.child != 0 || is_frozen_object(object) ||
            !storage_is_present(object))
            continue;
        pid_t const child = start_ending_storage(object);
        object.child = child > 0 ? child : 0;
    }
}

ObjectCounts count_ending_objects() {
    ObjectCounts counts;
    for (OwnedObject const& object : objects) {
        if (object.resource.empty() || (!object.present && object.child == 0)) continue;
        if (is_guest(object.kind))
            ++counts.guests;
        else if (object.kind == ObjectKind::mapping || object.kind == ObjectKind::volume_group)
            ++counts.volumes;
        else
            ++counts.mounts;
    }
    return counts;
}

// A mount leaves the mount table before the kernel is done with the filesystem, so the child must have exited too.
void name_remaining_objects(Line& names) {
    search_all_guests();
    for (OwnedObject const& object : objects) {
        if (object.resource.empty() || is_frozen_object(object)) continue;
        if (is_guest(object.kind) ? object.present : object.child != 0 || storage_is_present(object))
            names.add("%s%s of %s", names.empty() ? "" : ", ", noun_for(object.kind), object.resource.s);
    }
}

void forget_ended_objects() {
    for (OwnedObject& object : objects) {
        if (object.resource.empty() || is_frozen_object(object)) continue;
        if (is_guest(object.kind))
            record(object.resource.s);
        else
            forget_object(object);
    }
}

bool ends_an_object(pid_t pid) {
    for (OwnedObject const& object : objects)
        if (object.child != 0 && object.child == pid) return true;
    return false;
}

// Without systemd, podman puts the monitors of all containers into one cgroup.
bool must_stay_for_a_container(pid_t pid) {
    std::array<char, 4096> cgroups{};
    for (OwnedObject const& object : objects) {
        if (object.resource.empty() || object.kind != ObjectKind::container) continue;
        Path text;
        text.add("/proc/%d/cgroup", pid);
        if (cgroups[0] == 0 && read_file(text.s, cgroups.data(), cgroups.size()) <= 0) return false;
        if (is_frozen_object(object) && std::strstr(cgroups.data(), object.name.s) != nullptr) return true;
        text = {};
        text.add("/proc/%d/comm", pid);
        if (Name name; read_file(text.s, name.s, sizeof name.s) > 0 && name == "aardvark-dns\n") return true;
        text = {};
        text.add("/libpod-conmon-%s.scope\n", object.name.s);
        if (std::strstr(cgroups.data(), text.s) != nullptr || std::strstr(cgroups.data(), "/libpod_parent/conmon\n") != nullptr)
            return true;
    }
    return false;
}

void object_child_died(pid_t pid) {
    for (OwnedObject& object : objects)
        if (object.child == pid) object.child = 0;
}

bool is_object_mount_point(char const* point) {
    for (OwnedObject const& object : objects)
        if (object.name == point) return true;
    return false;
}

std::int64_t next_guest_search() {
    std::int64_t next = INT64_MAX;
    for (OwnedObject const& guest : objects) {
        if (!is_banned(guest)) continue;
        if (guest.expected_until > last_guest_search) return last_guest_search + expected_guest_interval;
        next = last_guest_search + banned_guest_interval;
    }
    return next;
}

void kill_banned_guests(std::int64_t now) {
    if (now < next_guest_search()) return;
    search_all_guests();
    for (OwnedObject& guest : objects)
        if (is_banned(guest) && guest.unconfigured && guest.expected_until <= now) forget_object(guest);
}

ObjectLine object_record_of(char const* resource) {
    OwnedObject const* const object = object_of(resource);
    if (object == nullptr || (is_banned(*object) && !object->present && object->expected_until <= boot_now())) return {};
    return object_line(*object);
}

void write_objects(FILE* file) {
    for (OwnedObject const& object : objects)
        if (!object.resource.empty() && !object.unconfigured) std::fputs(object_line(object).s, file);
}

bool read_object(char const* line) {
    OwnedObject object;
    unsigned kind = 0;
    unsigned state = 0;
    int expected = 0;
    // NOLINTNEXTLINE(cert-err34-c): only a guard writes these lines, and the numbers are checked below.
    if (std::sscanf(line, "object %127s %u %u %d %400[^\n]", object.resource.s, &kind, &state, &expected, object.name.s) != 5)
        return false;
    OwnedObject* const entry = free_object();
    if (entry == nullptr || kind >= object_kinds || state > static_cast<unsigned>(ObjectState::banned)) return false;
    object.kind = static_cast<ObjectKind>(kind);
    object.state = static_cast<ObjectState>(state);
    object.expected_until = expected != 0 ? boot_now() + late_start_limit : 0;
    if (!is_valid_object_name(object.kind, object.name.s)) return false;
    *entry = object;
    return true;
}

void release_free_objects() {
    release_free_entries(objects, [](OwnedObject const& object) { return object.resource.empty(); });
}

bool sweep_objects() {
    std::int64_t const began = boot_now();
    for (;;) {
        end_objects();
        bool expected = false;
        for (OwnedObject& object : objects) {
            if (object.child != 0 && reap_if_dead(object.child)) object.child = 0;
            expected = expected || object.expected_until != 0;
        }
        Line left;
        name_remaining_objects(left);
        std::int64_t const waited = boot_now() - began;
        if (left.empty() && (!expected || waited > late_start_limit_in_sweep)) break;
        if (waited > kill_limit) {
            log(Level::error, "an earlier clusterd left the following, which can't be ended: %s; clusterd was not started", left.s);
            return false;
        }
        timespec const pause{0, expected_guest_interval};
        nanosleep(&pause, nullptr);
    }
    // A guard that is starting keeps the bans of the guests that may still appear.
    for (OwnedObject& object : objects) {
        object.unconfigured = true;
        if (object.expected_until == 0) object = {};
    }
    return true;
}

}  // namespace clusterd::guard
