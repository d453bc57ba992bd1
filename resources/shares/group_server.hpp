// For the exports of an NFS server that is itself a service of the group. Such a server starts before its exports and stops after
// them.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <string>
#include <string_view>

namespace clusterd {

bool runs_only_on_owner(std::string_view unit);

// The files here are part of such a server's configuration, so that its reload or restart keeps the exports.
std::string exports_directory();

// Replaces the resource's lines in the file that /etc/exports.d includes. Empty `lines` remove them.
Result<Done> record_kernel_exports(std::string const& resource, std::string const& lines);

}  // namespace clusterd
