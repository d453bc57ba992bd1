// Proves that two nodes see one disk, and not two copies of it: one writes a token, and the other reads it.
// Both functions throw std::runtime_error.
#pragma once

#include "clusterd/features/data/model/messages/shared_disks.hpp"

namespace clusterd::disks {

// The calling process stays in a mount namespace of its own.
procedures::DiskToken write_disk_token(procedures::DiskMount const& filesystem);
bool has_disk_token(std::string const& device, procedures::DiskToken const& token);

}  // namespace clusterd::disks
