// The NFS server that begins a grace period when a group arrives. Its clients can open no file until that period has ended.
#pragma once

#include "clusterd/core/model/spec.hpp"

#include <string_view>

namespace clusterd {

inline constexpr std::string_view kernel_nfs_unit = "nfs-server.service", ganesha_unit = "nfs-ganesha.service";

// One of the two units, or empty.
std::string_view nfs_server_with_grace(GroupSpec const& group);

// Clients can reclaim their locks only through the address, so a slow service must not use up the grace period. The server
// therefore gets the dependencies that its addresses have anyway.
void start_nfs_server_last(GroupSpec& group);

}  // namespace clusterd
