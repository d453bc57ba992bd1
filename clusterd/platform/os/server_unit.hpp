// The units in which replicated databases run (resources/replication/systemd_server.hpp).
#pragma once

#include <string>
#include <string_view>

namespace clusterd::os {

inline constexpr std::string_view server_unit_prefix = "clusterd-server-";

// It keeps the instance of the packaged unit, whose settings may refer to that.
inline std::string server_unit_for(std::string const& resource, std::string const& packaged) {
    std::size_t const instance = packaged.find('@');
    return std::string(server_unit_prefix) + resource + (instance == std::string::npos ? ".service" : packaged.substr(instance));
}

// It is empty for any other unit.
inline std::string resource_of_server_unit(std::string_view unit) {
    if (!unit.starts_with(server_unit_prefix)) return {};
    unit.remove_prefix(server_unit_prefix.size());
    unit = unit.substr(0, unit.rfind('.'));
    return std::string(unit.substr(0, unit.find('@')));
}

}  // namespace clusterd::os
