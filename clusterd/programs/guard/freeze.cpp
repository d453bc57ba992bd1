#include "clusterd/programs/guard/freeze.hpp"

#include "clusterd/programs/guard/cgroup.hpp"
#include "clusterd/programs/guard/guard.hpp"
#include "clusterd/programs/guard/log.hpp"
#include "clusterd/programs/guard/memory.hpp"
#include "clusterd/programs/guard/objects.hpp"

#include <sys/stat.h>
#include <algorithm>
#include <array>
#include <span>

namespace clusterd::guard {
namespace {

// The worker ends a freeze after ten minutes. This limit is for a worker that hangs.
constexpr std::int64_t guards_freeze_limit = 610 * second;
constexpr char freeze_file[] = "/cgroup.freeze";

struct Freezable {
    Name resource;
    // The locked files cgroup.freeze of its own cgroups, its unit and its container.
    std::array<int, 6> controls{};
    std::size_t controls_used = 0;

    [[nodiscard]] std::span<int const> held() const { return {controls.data(), controls_used}; }
};

std::array<Freezable, max_freezable> freezables;
std::size_t freezables_used = 0;
std::int64_t frozen_since = 0;
bool has_missed_a_cgroup = false;

std::span<Freezable> listed_freezables() {
    return {freezables.data(), freezables_used};
}

void set_frozen_since(std::int64_t since) {
    frozen_since = since;
    if (since != 0)
        g.shared->granted.fetch_or(holds_frozen);
    else
        g.shared->granted.fetch_and(~holds_frozen);
}

// A child that ends a mount may still have a copy of the descriptor, so the lock is released explicitly.
void thaw_controls(Freezable& entry) {
    for (int const control : entry.held()) {
        (void)!pwrite(control, "0", 1, 0);
        struct flock lock{};
        lock.l_type = F_UNLCK;
        fcntl(control, F_OFD_SETLK, &lock);
        close(control);
    }
    entry.controls_used = 0;
}

void kill_and_release(Freezable& entry) {
    for (int const control : entry.held()) {
        Text<32> link;
        link.add("/proc/self/fd/%d", control);
        Path path;
        auto const size = static_cast<std::size_t>(std::max<ssize_t>(readlink(link.s, path.s, sizeof path.s - 1), 0));
        char* const name = size >= sizeof freeze_file ? path.s + size - (sizeof freeze_file - 1) : nullptr;
        if (name == nullptr || std::strcmp(name, freeze_file) != 0) continue;  // The cgroup has been removed.
        *name = 0;
        kill_cgroup(path.s);
    }
    thaw_controls(entry);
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
    for (Freezable& entry : listed_freezables()) thaw_controls(entry);
    set_frozen_since(0);
}

void give_up_freeze(char const* reason) {
    bool const was_frozen = any_frozen();
    drop_freezables_unless(keeps_none);
    if (was_frozen) stop_dropped(reason);
}

// The lock keeps the job that copies a directory from ending its own short pause
// (features/data/machine/copies/sending/freezer.cpp). Like a killed process, a frozen one runs no further instruction of its own,
// so nothing waits for one that is in the kernel.
void freeze_cgroup_of(char const* resource, char const* path) {
    if (!cgroup_populated(path)) return;
    auto const all = listed_freezables();
    auto const entry = std::ranges::find_if(all, [resource](Freezable const& each) { return each.resource == resource; });
    Path file;
    file.add("%s%s", path, freeze_file);
    if (is_frozen_cgroup(path)) return;
    int const control =
        entry == all.end() || entry->controls_used == entry->controls.size() ? -1 : open(file.s, O_RDWR | O_CLOEXEC);
    struct flock lock{};
    lock.l_type = F_WRLCK;
    if (control >= 0) entry->controls[entry->controls_used++] = control;
    if (control < 0 || fcntl(control, F_OFD_SETLK, &lock) != 0 || pwrite(control, "1", 1, 0) != 1) has_missed_a_cgroup = true;
}

void freeze_listed(std::int64_t now) {
    if (g.finishing) drop_freezables_unless(keeps_none);
    if (freezables_used == 0 || any_frozen()) return;
    set_frozen_since(now);
    has_missed_a_cgroup = false;
    for (Freezable const& entry : listed_freezables()) {
        char const* const resource = entry.resource.s;
        freeze_cgroup_of(resource, cgroup_path(g.cgroup, "res", resource).s);
        if (is_armed(resource)) freeze_cgroup_of(resource, cgroup_path(g.cgroup, server_cgroup, resource).s);
        if (Path unit; unit_of(resource, unit)) freeze_cgroup_of(resource, unit.s);
    }
    freeze_guests();
    if (!has_missed_a_cgroup) return;
    drop_freezables_unless(keeps_none);
    log(Level::warning, "emergency stop: a cgroup cannot be frozen, so all resources are killed");
}

void watch_frozen(std::int64_t now) {
    if (!any_frozen()) return;
    if (now - frozen_since > guards_freeze_limit) return give_up_freeze("resources have been frozen for more than ten minutes");
    for (Freezable const& entry : listed_freezables())
        for (int const control : entry.held())
            if (char state = 0; pread(control, &state, 1, 0) == 1 && state != '1')
                return give_up_freeze("another program has thawed a frozen resource");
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
    for (Freezable const& entry : listed_freezables())
        for (int const control : entry.held())
            if (struct stat held{}; fstat(control, &held) == 0 && held.st_ino == wanted.st_ino) return true;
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
