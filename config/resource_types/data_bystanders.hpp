// The files that a machine keeps for itself in a directory that may become a <data>.
#pragma once

#include <string_view>

namespace clusterd {

// Their writer is no reason against the <data>, and keeps using its file below the mount. The DHCP client shares its directory with
// the DHCP server.
inline bool is_bystanders_file(std::string_view path) {
    return path.starts_with("/var/lib/dhcp/dhclient");
}

}  // namespace clusterd
