// The service that a timer or socket unit starts. When the timer or socket is a resource, the service driver confines that
// service to the owner too: it gets the same condition, the guard knows its cgroup, and it is stopped with the resource.
#pragma once

#include "clusterd/platform/os/systemd_manager.hpp"

#include <string>

namespace clusterd {

struct TriggeredUnit {
    std::string id;       // NAME.service, or the template NAME@.service of a socket with Accept=yes
    std::string to_stop;  // the service, or the slice that holds the template's instances
    std::string cgroup;
    std::string enabled;  // the command that disables the service, or empty if it is not enabled
    bool runs = false;
    bool has_own_root = false;
};

inline bool is_trigger_unit(std::string const& unit) {
    return unit.ends_with(".timer") || unit.ends_with(".socket");
}

// `trigger` is a loaded timer or socket. An error explains why the cluster cannot manage what it starts.
Result<TriggeredUnit> find_triggered_unit(SystemdManager& systemd, std::string const& trigger);

}  // namespace clusterd
