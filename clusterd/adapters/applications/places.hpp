// What a path's place in the filesystem says about it. Pure.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

namespace clusterd::applications {

enum class Zone : std::uint8_t {
    machine,  // Temporary files, and what each node needs for itself.
    log,
    cache,
    settings,
    software,
    state,
};

Zone zone_of(std::string const& path);

// The part of the path that can belong to one application, such as /var/lib/shop for /var/lib/shop/db/orders. It is empty for a
// directory that all share, such as /var/lib.
std::string application_root(std::string const& path);

// The absolute paths in a command, or in a configuration file outside its comment lines. Each ends before a variable or wildcard.
std::set<std::string> paths_in(std::string_view text);

}  // namespace clusterd::applications
