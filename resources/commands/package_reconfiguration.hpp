// dpkg-reconfigure runs a package's scripts without dpkg's hooks. They stop the unit, and do not start it again because it is
// disabled. This class starts the unit when dpkg-reconfigure has ended, so that the stop does not hold.
#pragma once

#include "clusterd/platform/os/systemd_manager.hpp"

#include <filesystem>
#include <string>

namespace clusterd {

class PackageReconfiguration {
public:
    // Call it after each look at the unit. Returns true if it has started the unit.
    bool follow(SystemdManager& bus, std::string const& unit, bool is_held);
    Instant next_look() const;

private:
    bool was_held_ = false;
    std::filesystem::path process_;  // In /proc. It is empty unless that process has caused the hold.
};

}  // namespace clusterd
