// Filesystems that are resources: what a host asks to remember of them, and their end by force. See guard.hpp.
//
// All that may hang (opening a mount point, the unmount of a device that is gone) is done by a child for each filesystem; the guard
// only reads mountinfo, and looks until the device is mounted nowhere. The child kills its users, shuts the filesystem down, so
// that nothing dirty is written any more, then unmounts.
#include "clusterd/platform/os/bound_sockets.hpp"
#include "clusterd/programs/guard/freeze.hpp"
#include "clusterd/programs/guard/guard.hpp"
#include "clusterd/programs/guard/log.hpp"
#include "clusterd/programs/guard/nfs_stop.hpp"

#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <cerrno>

namespace clusterd::guard {

namespace {

bool good_mount_point(char const* path) {
    if (path[0] != '/' || path[1] == 0 || std::strlen(path) > 400) return false;
    for (auto const* c = reinterpret_cast<unsigned char const*>(path); *c; ++c)
        if (*c <= ' ' || *c == '\\' || *c == 0x7f) return false;
    return true;
}

OwnedMount* find_mount(char const* resource) {
    for (OwnedMount& owned : g.mounts)
        if (!owned.point.empty() && owned.resource == resource) return &owned;
    return nullptr;
}

void own(char const* resource, char const* point, DeviceNumber device, Line& why) {
    OwnedMount* owned = find_mount(resource);
    for (OwnedMount& each : g.mounts) {
        if (each.point.empty())
            owned = owned ? owned : &each;
        else if (each.device == device && !(each.resource == resource))
            why.add("its device is already owned by %.100s", each.resource.s);
    }
    if (!owned && why.empty()) why.add("the limit of %d filesystems per node is reached", max_mounts);
    if (!why.empty()) return;
    OwnedMount const before = *owned;
    if (owned->point.empty()) *owned = {};  // This makes the whole entry resident (memory.hpp).
    owned->resource.set(resource);
    owned->point.set(point);
    owned->device = device;
    if (record(resource)) return;
    why.add("filesystem %.200s can't be recorded in %.100s: %s; nothing was done", point, g.options.run_dir.s, strerror(errno));
    *owned = before;
}

}  // namespace

void do_own_mount(int slot, std::uint64_t id, Unpacker& u) {
    char const* resource = u.text();
    char const* point = u.text();
    DeviceNumber const device{u.number(), u.number()};
    bool const to_start = u.number() != 0;
    Line why;
    if (!u.complete() || !safe_name(resource))
        why.set("own_mount: the request is malformed");
    else if (!good_mount_point(point))
        why.add("'%.200s' is not a valid mount point: a mount point must be an absolute path without spaces", point);
    else if (g.stop.active)
        why.add("%.200s refused: an emergency stop is in progress", point);
    else if (to_start && !permit_holds(boot_now()))
        why.add("mount of %.200s refused: this node has no permit to run resources", point);
    else
        own(resource, point, device, why);
    answer(ref(slot), id, why.empty() ? nullptr : why.s);
}

void do_disown_mount(int slot, std::uint64_t id, Unpacker& u) {
    char const* resource = u.text();
    bool const parses = u.complete();
    if (OwnedMount* owned = parses ? find_mount(resource) : nullptr) {
        Name const name = owned->resource;
        *owned = {};
        record(name.s);
    }
    answer(ref(slot), id, parses ? nullptr : "disown_mount: the request is malformed");
}

namespace {

constexpr timespec between_looks{0, 2 * ms};

// In a process of its own: another filesystem that hangs (a dead NFS server's, say) holds up whoever looks at the processes that
// use that one.
pid_t start_killing_holders(char const* point, DeviceNumber device) {
    pid_t const child = fork();
    if (child != 0) return child;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    for (int n = 1, tries = 0; tries < 10 && n > 0; ++tries) {
        n = 0;
        for_each_holder(device, point, [&n](int pid) {
            kill(pid, SIGKILL);
            ++n;
        });
        nanosleep(&between_looks, nullptr);
    }
    for_each_listener_on(device, [](int pid) { kill(pid, SIGKILL); });
    _exit(0);
}

}  // namespace

void kill_who_seems_to_hold(char const* point) {
    for_each_process([point](int pid) {
        if (seems_to_hold(pid, point)) kill(pid, SIGKILL);
    });
}

// What somebody has mounted below it (a chroot's /proc, a container's overlay) would keep it busy. What a resource has mounted
// there has a child of its own.
void let_go_below(char const* point) {
    std::size_t const length = std::strlen(point);
    for (int tries = 0; tries < 100; ++tries) {  // the newest first, as they lie on each other
        FILE* file = std::fopen("/proc/self/mountinfo", "re");
        if (!file) return;
        static char line[8192], at[4096], last[4096];
        last[0] = 0;
        while (std::fgets(line, sizeof line, file)) {
            if (std::sscanf(line, "%*d %*d %*s %*s %4095s", at) != 1 || std::strncmp(unescape_mount_path(at), point, length) != 0 || at[length] != '/')
                continue;
            bool owned = is_object_mount_point(at);
            for (OwnedMount const& other : g.mounts) owned = owned || other.point == at;
            if (!owned) std::strcpy(last, at);
        }
        std::fclose(file);
        if (last[0] == 0 || umount2(last, MNT_DETACH | UMOUNT_NOFOLLOW) != 0) return;
    }
}

namespace {

// Users first, but not for long: whether they are gone or not, nothing may be written any more. `killer`: who looks for them; 0:
// nobody does.
void end_mount(char const* point, DeviceNumber device, pid_t& killer) {
    if (killer <= 0) killer = start_killing_holders(point, device);
    for (int tries = 0; tries < 10 && killer > 0; ++tries) {
        nanosleep(&between_looks, nullptr);
        if (reap_if_dead(killer)) killer = 0;
    }
    shut_down_filesystem(point, device);
    if (killer > 0) {  // The killer may hang on another filesystem. These two searches never do.
        for_each_listener_on(device, [](int pid) { kill(pid, SIGKILL); });
        kill_who_seems_to_hold(point);
    }
    stop_owned_kernel_nfs();
    let_go_below(point);
    for_each_mount(device, [](char const* at, bool) { umount2(at, UMOUNT_NOFOLLOW); });
}

}  // namespace

void close_inherited_descriptors() {
    // A socket that the guard closes stays in its epoll set as long as a copy of it is open here: it would be told of it for ever.
    if (syscall(SYS_close_range, 3u, ~0u, 0u) != 0)
        for (int fd = 3; fd < 1024; ++fd) close(fd);
}

pid_t start_ending(char const* point, DeviceNumber device) {
    pid_t const child = fork();
    if (child != 0) return child;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    close_inherited_descriptors();
    pid_t killer = 0;
    for (int tries = 0; tries < 200 && is_mounted(device); ++tries) {
        end_mount(point, device, killer);
        timespec const pause{0, 5 * ms};
        nanosleep(&pause, nullptr);
    }
    _exit(0);
}

void end_mounts() {
    for (OwnedMount& owned : g.mounts)
        if (!owned.point.empty() && owned.child == 0 && !is_frozen(owned.resource.s) && is_mounted(owned.device)) {
            pid_t const child = start_ending(owned.point.s, owned.device);
            owned.child = child > 0 ? child : 0;
        }
}

bool ends_a_mount(pid_t pid) {
    for (OwnedMount const& owned : g.mounts)
        if (owned.child == pid) return true;
    return false;
}

void mount_child_died(pid_t pid) {
    for (OwnedMount& owned : g.mounts)
        if (owned.child == pid) owned.child = 0;
}

void forget_mounts() {
    for (OwnedMount& owned : g.mounts) {
        if (owned.point.empty()) continue;
        Name const resource = owned.resource;
        owned = {};
        record(resource.s);
    }
}

}  // namespace clusterd::guard
