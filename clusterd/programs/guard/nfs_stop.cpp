#include "clusterd/programs/guard/nfs_stop.hpp"

#include "clusterd/programs/guard/guard.hpp"

namespace clusterd::guard {
namespace {

bool kernel_nfs_is_swept = false;

bool owns_kernel_nfs() {
    for (OwnedCgroup const& owned : g.cgroups)
        if (!owned.resource.empty() && is_cgroup_of_kernel_nfs(owned.path.s)) return true;
    return kernel_nfs_is_swept;
}

}  // namespace

bool is_cgroup_of_kernel_nfs(char const* path) {
    char const* const name = std::strrchr(path, '/');
    return name != nullptr && std::strcmp(name, "/nfs-server.service") == 0;
}

void set_kernel_nfs_swept(bool is_swept) {
    kernel_nfs_is_swept = is_swept;
}

void stop_owned_kernel_nfs() {
    if (!owns_kernel_nfs()) return;
    int const threads = open("/proc/fs/nfsd/threads", O_WRONLY | O_CLOEXEC);
    if (threads < 0) return;
    [[maybe_unused]] ssize_t const written = write(threads, "0\n", 2);
    close(threads);
}

}  // namespace clusterd::guard
