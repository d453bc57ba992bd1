// `clusterctl __unit start|stop RESOURCE UNIT`: the commands of a database's packaged unit
// (resources/replication/unit_stand_in.hpp).
#pragma once

#include <string>
#include <string_view>

namespace clusterd::tool {

inline constexpr std::string_view unit_order_argument = "__unit";

// It returns when this node's server has reached the state. Otherwise the systemctl command fails.
int follow_unit_order(std::string const& verb, std::string const& resource, std::string const& unit);

}  // namespace clusterd::tool
