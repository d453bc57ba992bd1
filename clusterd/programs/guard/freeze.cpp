#include "clusterd/programs/guard/freeze.hpp"

#include "clusterd/platform/guard/frozen_list.hpp"
#include "clusterd/programs/guard/cgroup.hpp"
#include "clusterd/programs/guard/guard.hpp"
#include "clusterd/programs/guard/log.hpp"
#include "clusterd/programs/guard/memory.hpp"
#include "clusterd/programs/guard/objects.hpp"
#include "clusterd/programs/guard/parking.hpp"
#include "clusterd/programs/guard/silence.hpp"
#include "clusterd/programs/guard/start_markers.hpp"

#include <sys/stat.h>
#include <algorithm>
#include <array>
#include <span>
#include <utility>

namespace clusterd::guard {
namespace {

// The worker ends a freeze after ten minutes. This limit is for a worker that hangs.
constexpr std::int64_t guards_freeze_limit = 610 * second;
constexpr char freeze_file[] = "/cgroup.freeze";

struct FrozenCgroup {
    enum class Kind : std::uint8_t { plain, unit, parked_unit };  // See parking.hpp.

    int control = 0;  // Its file cgroup.freeze, which is locked.
    int silence = 0;  // See silence.hpp.
    Kind kind = Kind::plain;
};

struct Freezable {
    Name resource;
    std::array<FrozenCgroup, 6> cgroups{};  // Its own, its unit's and its container's.
    std::size_t cgroups_used = 0;
    StartMarkers markers;

    [[nodiscard]] std::span<FrozenCgroup> held() { return {cgroups.data(), cgroups_used}; }
};

std::array<Freezable, max_freezable> freezables;
std::size_t freezables_used = 0;
std::int64_t frozen_since = 0;
bool has_missed_a_cgroup = false;

std::span<Freezable> listed_freezables() {
    return {freezables.data(), freezables_used};
}

Path frozen_list() {
    Path file;
    file.add("%s/%s", g.options.run_dir.s, frozen_list_name);
    return file;
}

void set_frozen_since(std::int64_t since) {
    frozen_since = since;
    if (since == 0) forget_frozen_list();
    if (since != 0)
        g.shared->granted.fetch_or(holds_frozen);
    else
        g.shared->granted.fetch_and(~holds_frozen);
}

// It is empty if the cgroup has been removed.
Path path_of(FrozenCgroup const& cgroup) {
    Text<32> link;
    link.add("/proc/self/fd/%d", cgroup.control);
    Path path;
    auto const size = static_cast<std::size_t>(std::max<ssize_t>(readlink(link.s, path.s, sizeof path.s - 1), 0));
    char* const name = size >= sizeof freeze_file ? path.s + size - (sizeof freeze_file - 1) : nullptr;
    if (char state = 0; name == nullptr || std::strcmp(name, freeze_file) != 0 || pread(cgroup.control, &state, 1, 0) != 1)
        return {};
    *name = 0;
    return path;
}

// A child that ends a mount may still have a copy of the descriptor, so the lock is released explicitly.
void thaw_controls(Freezable& entry) {
    for (FrozenCgroup const& cgroup : entry.held()) {
        end_silence(cgroup.silence);
        (void)!pwrite(cgroup.control, "0", 1, 0);
        struct flock lock{};
        lock.l_type = F_UNLCK;
        fcntl(cgroup.control, F_OFD_SETLK, &lock);
        close(cgroup.control);
    }
    entry.cgroups_used = 0;
}

// The silence ends first, so that other machines learn of the closed connections.
void kill_and_release(Freezable& entry) {
    for (FrozenCgroup& cgroup : entry.held()) {
        end_silence(std::exchange(cgroup.silence, -1));
        if (Path const path = path_of(cgroup); !path.empty()) kill_cgroup(path.s);
    }
    thaw_controls(entry);
}

// Moving processes takes some milliseconds, so it waits for the rest of the emergency stop. False if another program has thawed it.
bool keep_frozen(FrozenCgroup& cgroup, bool may_park) {
    using enum FrozenCgroup::Kind;
    Path const path = path_of(cgroup);
    char state = 0;
    if (path.empty() || pread(cgroup.control, &state, 1, 0) != 1) return true;
    if (cgroup.kind != parked_unit && state != '1') return false;
    if (cgroup.kind == unit && may_park && park_processes(path.s)) cgroup.kind = parked_unit;
    if (cgroup.kind != parked_unit) return true;
    if (state != '0') (void)!pwrite(cgroup.control, "0", 1, 0);
    return keep_parked(path.s);
}

// The processes stay frozen. An attempt to park them may have moved only some.
void unpark(FrozenCgroup& cgroup) {
    Path const path = path_of(cgroup);
    if (cgroup.kind == FrozenCgroup::Kind::plain || path.empty()) return;
    (void)!pwrite(cgroup.control, "1", 1, 0);
    cgroup.kind = FrozenCgroup::Kind::unit;
    unpark_processes(path.s);
}

// The lock keeps the job that copies a directory from ending its own short pause
// (features/data/machine/copies/sending/freezer.cpp). Like a killed process, a frozen one runs no further instruction of its own,
// so nothing waits for one that is in the kernel.
void freeze_cgroup(char const* resource, char const* path, FrozenCgroup::Kind kind) {
    if (!cgroup_populated(path)) return;
    auto const all = listed_freezables();
    auto const entry = std::ranges::find_if(all, [resource](Freezable const& each) { return each.resource == resource; });
    Path file;
    file.add("%s%s", path, freeze_file);
    if (is_frozen_cgroup(path)) return;
    int const control = entry == all.end() || entry->cgroups_used == entry->cgroups.size() ? -1 : open(file.s, O_RDWR | O_CLOEXEC);
    struct flock lock{};
    lock.l_type = F_WRLCK;
    if (control >= 0) entry->cgroups[entry->cgroups_used++] = {.control = control, .silence = -1, .kind = kind};
    if (control < 0 || fcntl(control, F_OFD_SETLK, &lock) != 0 || pwrite(control, "1", 1, 0) != 1) has_missed_a_cgroup = true;
}

template <class Keeps>
bool drop_freezables_unless(Keeps keeps) {
    std::size_t kept = 0;
    for (Freezable& entry : listed_freezables()) {
        if (keeps(entry.resource.s))
            freezables[kept++] = entry;
        else
            kill_and_release(entry);
    }
    bool const has_dropped = kept != freezables_used;
    freezables_used = kept;
    if (kept == 0) set_frozen_since(0);
    return has_dropped;
}

bool keeps_none(char const* /*resource*/) {
    return false;
}

// A stop that is in progress finds the dropped resources at its next look.
void stop_dropped(char const* reason) {
    g.stop.look_again = 0;
    begin_stop(reason);
}

}  // namespace

void do_may_freeze(Unpacker& request) {
    std::uint32_t const count = request.number();
    Unpacker const names = request;
    bool is_valid = count <= max_freezable && !g.cgroup.empty();
    for (std::uint32_t i = 0; is_valid && i < count; ++i) is_valid = safe_name(request.text());
    if (!is_valid || !request.complete()) return give_up_freeze("the frozen resources may not continue");
    if (any_frozen()) {
        auto const is_named = [&names, count](char const* resource) {
            Unpacker rest = names;
            for (std::uint32_t i = 0; i < count; ++i)
                if (std::strcmp(rest.text(), resource) == 0) return true;
            return false;
        };
        if (drop_freezables_unless(is_named)) stop_dropped("frozen resources may not continue");
        return;
    }
    Unpacker rest = names;
    freezables_used = count;
    for (Freezable& entry : listed_freezables()) {
        entry = {};
        entry.resource.set(rest.text());
    }
}

void do_thaw() {
    if (!any_frozen() || g.stop.active || !permit_holds(boot_now())) return;
    for (Freezable& entry : listed_freezables()) std::ranges::for_each(entry.held(), unpark);
    if (!permit_holds(boot_now())) return;
    for (Freezable& entry : listed_freezables()) {
        if (Path unit; unit_of(entry.resource.s, unit)) restore_start_markers(entry.resource.s, unit.s, entry.markers);
        thaw_controls(entry);
    }
    set_frozen_since(0);
}

void give_up_freeze(char const* reason) {
    bool const was_frozen = any_frozen();
    drop_freezables_unless(keeps_none);
    if (was_frozen) stop_dropped(reason);
}

void freeze_cgroup_of(char const* resource, char const* path) {
    freeze_cgroup(resource, path, FrozenCgroup::Kind::plain);
}

bool freeze_listed(std::int64_t now) {
    if (g.finishing) drop_freezables_unless(keeps_none);
    if (freezables_used == 0 || any_frozen()) return false;
    set_frozen_since(now);
    has_missed_a_cgroup = false;
    for (Freezable& entry : listed_freezables()) {
        char const* const resource = entry.resource.s;
        freeze_cgroup_of(resource, cgroup_path(g.cgroup, "res", resource).s);
        if (is_armed(resource)) freeze_cgroup_of(resource, cgroup_path(g.cgroup, server_cgroup, resource).s);
        Path unit;
        if (!unit_of(resource, unit)) continue;
        freeze_cgroup(resource, unit.s, FrozenCgroup::Kind::unit);
        entry.markers = read_start_markers(resource, unit.s);
    }
    freeze_guests();
    if (!has_missed_a_cgroup) return true;
    drop_freezables_unless(keeps_none);
    log(Level::warning, "emergency stop: a cgroup cannot be frozen, so all resources are killed");
    return false;
}

void silence_frozen() {
    int const list = open(frozen_list().s, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    for (Freezable& entry : listed_freezables())
        for (FrozenCgroup& cgroup : entry.held()) {
            Path const path = path_of(cgroup);
            if (path.empty()) continue;
            cgroup.silence = silence_cgroup(path.s);
            dprintf(list, "%s %d %s\n", entry.resource.s, cgroup.silence >= 0 ? 1 : 0, path.s);
        }
    close(list);
}

void forget_frozen_list() {
    unlink(frozen_list().s);
}

void watch_frozen(std::int64_t now) {
    if (!any_frozen()) return;
    if (now - frozen_since > guards_freeze_limit) return give_up_freeze("resources have been frozen for more than ten minutes");
    bool const may_park = !g.stop.active || now - frozen_since > second;
    for (Freezable& entry : listed_freezables())
        for (FrozenCgroup& cgroup : entry.held())
            if (!keep_frozen(cgroup, may_park)) return give_up_freeze("another program has thawed a frozen resource");
}

bool would_freeze_all() {
    auto const is_covered = [](char const* resource) {
        auto const is_named = [resource](Freezable const& entry) { return entry.resource == resource; };
        return *resource == 0 || std::ranges::any_of(listed_freezables(), is_named);
    };
    auto const covers_mount = [&](OwnedMount const& each) { return each.point.empty() || is_covered(each.resource.s); };
    auto const covers_process = [&](Process const& each) {
        return each.pid == 0 || each.role != "main" || is_covered(each.resource.s);
    };
    return freezables_used != 0 && std::ranges::all_of(g.mounts, covers_mount) &&
           std::ranges::all_of(g.processes, covers_process) && all_running_objects(is_covered);
}

bool any_frozen() {
    return frozen_since != 0;
}

bool is_frozen(char const* resource) {
    return any_frozen() &&
           std::ranges::any_of(listed_freezables(), [resource](Freezable const& entry) { return entry.resource == resource; });
}

bool is_frozen_cgroup(char const* path) {
    Path file;
    file.add("%s%s", path, freeze_file);
    struct stat wanted{};
    if (!any_frozen() || stat(file.s, &wanted) != 0) return false;
    for (Freezable& entry : listed_freezables())
        for (FrozenCgroup const& cgroup : entry.held())
            if (struct stat held{}; fstat(cgroup.control, &held) == 0 && held.st_ino == wanted.st_ino) return true;
    return false;
}

bool is_in_frozen_cgroup(pid_t pid) {
    if (!any_frozen()) return false;
    for (Freezable const& entry : listed_freezables())
        for (char const* const kind : {"res", server_cgroup})
            if (cgroup_contains(g.cgroup, kind, entry.resource.s, pid))
                return is_frozen_cgroup(cgroup_path(g.cgroup, kind, entry.resource.s).s);
    return false;
}

void release_free_freezables() {
    release_pages(freezables.begin() + freezables_used, freezables.end());
}

}  // namespace clusterd::guard
