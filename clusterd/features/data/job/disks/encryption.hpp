// Finds out whether what is written to a place is encrypted on its way to the disk.
#pragma once

#include "clusterd/wire/actions/data.hpp"

namespace clusterd::disks {

// It knows dm-crypt below any stack of devices, fscrypt, and the stacked filesystems that encrypt.
std::string find_encryption(procedures::FindEncryption const& action);

}  // namespace clusterd::disks
