// The helper's use of ufw and firewalld.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace clusterd::procedures {

// Those of "ufw" and "firewalld" that are active on this machine.
std::vector<std::string> active_firewalls();

// The zone that handles packets from `source` on `interface`, according to the output of `firewall-cmd --get-active-zones`. The
// result is empty for the default zone.
std::string firewalld_zone_of(std::string_view active_zones, std::string const& source, std::string const& interface);

}  // namespace clusterd::procedures
