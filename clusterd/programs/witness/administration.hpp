// Sets the witness up, and adds, lists and removes pairs. Each function returns a JSON object and throws Failure. Each function
// can be repeated, and can be used while the server runs.
#pragma once

#include <boost/json/object.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace clusterd::witness {

struct InitChanges {
    std::vector<std::string> addresses;  // They are added to the known addresses.
    std::optional<std::uint16_t> port;
    std::optional<std::string> listen;
};

void check_init_changes(InitChanges const& changes);
boost::json::object initialise(std::string const& directory, InitChanges const& changes);
boost::json::object add_pair(std::string const& directory, std::string const& name);
boost::json::object list_pairs(std::string const& directory);
boost::json::object remove_pair(std::string const& directory, std::string const& name);
// Deletes what initialise() made. It is refused while a pair exists.
boost::json::object erase_witness(std::string const& directory);

}  // namespace clusterd::witness
