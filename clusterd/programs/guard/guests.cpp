// Finds and kills containers and virtual machines without asking the daemons that started them. See objects.hpp.
#include "clusterd/platform/os/container_ids.hpp"
#include "clusterd/programs/guard/cgroup.hpp"
#include "clusterd/programs/guard/objects.hpp"

#include <sys/stat.h>
#include <algorithm>
#include <csignal>

namespace clusterd::guard {
namespace {

// On some kernels, a listing can skip a cgroup if the cgroup before it is removed at that moment. One search therefore does not
// prove that a container has gone.
constexpr int confirming_searches = 2;

struct GuestSearch {
    OwnedObject* begin;
    OwnedObject* end;
    bool (*must_die)(OwnedObject& guest);
    void (*found)(char const* resource, char const* cgroup);
    bool only_missing = false;
};

bool is_newly_missing_container(OwnedObject const& guest) {
    bool const known_to_be_gone = guest.was_gone && guest.state == OwnedObject::State::banned;
    return !guest.resource.empty() && guest.kind == ObjectKind::container && !guest.present && !known_to_be_gone;
}

void visit_container_cgroup(char const* path, char const* id, GuestSearch const& search) {
    for (OwnedObject* guest = search.begin; guest != search.end; ++guest) {
        if (guest->resource.empty() || guest->kind != ObjectKind::container || (search.only_missing && guest->present)) continue;
        if (std::strncmp(guest->name.s, id, os::container_id_length) != 0 || !cgroup_populated(path)) continue;
        guest->present = true;
        if (search.found != nullptr) search.found(guest->resource.s, path);
        if (search.must_die(*guest)) kill_cgroup(path);
    }
}

// The parent of a container's cgroup depends on the settings of the engine and of the container, so the whole tree is searched.
void search_cgroups(char const* directory, int depth, GuestSearch const& search) {
    DIR* const listing = opendir(directory);
    if (listing == nullptr) return;
    while (dirent const* const entry = readdir(listing)) {
        if (entry->d_type != DT_DIR || entry->d_name[0] == '.') continue;
        Path path;
        path.add("%s/%s", directory, entry->d_name);
        if (path.cut) continue;
        struct stat status{};
        if (char const* const id = os::container_id_in(entry->d_name))
            visit_container_cgroup(path.s, id, search);
        else if (depth < os::deepest_container_cgroup && fstatat(dirfd(listing), entry->d_name, &status, 0) == 0 &&
                 status.st_nlink > 2)
            search_cgroups(path.s, depth + 1, search);  // A directory with only two links has no subdirectory.
    }
    closedir(listing);
}

// libvirt locks the pid file before it executes QEMU, and QEMU inherits the lock. Unlike the number in the file, the lock cannot
// outlive the process. The result is 0 if there is no lock.
pid_t holder_of_pid_file(char const* path) {
    int const file = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY);
    if (file < 0) return 0;
    struct flock lock{};
    lock.l_type = F_WRLCK;
    bool const locked = fcntl(file, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
    close(file);
    return locked && lock.l_pid > 1 ? lock.l_pid : 0;
}

}  // namespace

void search_guests(OwnedObject* begin, OwnedObject* end, bool (*must_die)(OwnedObject& guest),
                   void (*found)(char const* resource, char const* cgroup)) {
    bool any_container = false;
    for (OwnedObject* guest = begin; guest != end; ++guest) {
        if (guest->resource.empty() || !is_guest(guest->kind)) continue;
        any_container = any_container || guest->kind == ObjectKind::container;
        pid_t const process = guest->kind == ObjectKind::machine ? holder_of_pid_file(guest->name.s) : 0;
        guest->present = process != 0;
        if (guest->present && must_die(*guest)) kill(process, SIGKILL);
    }
    char const* const root = any_container ? cgroup2_mount() : nullptr;
    if (root == nullptr) return;
    search_cgroups(root, 1, {begin, end, must_die, found});
    for (int i = 0; i < confirming_searches && std::any_of(begin, end, is_newly_missing_container); ++i)
        search_cgroups(root, 1, {.begin = begin, .end = end, .must_die = must_die, .found = found, .only_missing = true});
}

}  // namespace clusterd::guard
