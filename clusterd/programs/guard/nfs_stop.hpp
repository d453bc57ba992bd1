// Stops the kernel's NFS server if its unit is a resource. Its threads are in no cgroup, and keep the exported filesystems busy.
#pragma once

namespace clusterd::guard {

bool is_cgroup_of_kernel_nfs(char const* path);
// The sweep sets this while it ends what a dead guard had recorded.
void set_kernel_nfs_swept(bool is_swept);
// It waits for the requests in progress, so only a child that ends a mount may call it. The clients' recovery records stay.
void stop_owned_kernel_nfs();

}  // namespace clusterd::guard
