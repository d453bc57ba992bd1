// Asks the kernel what an application's account may do, so that a plan takes nothing on its word that it could not read itself.
#pragma once

#include "clusterd/features/protect/machine/facts.hpp"

namespace clusterd::applications {

struct ServiceAccount {
    std::uint32_t user = 0;
    std::set<std::uint32_t> groups = {};  // Those that its units add to its own.

    // It owns or can write the file, or can put another one in its place.
    bool can_change(std::string const& file) const;
    // Both are true for a path that does not exist. The second includes all that is below the path.
    bool can_read(std::string const& path) const;
    bool can_read_tree(std::string const& path) const;
};

}  // namespace clusterd::applications
