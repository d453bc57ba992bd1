// What `crm_mon --output-as=xml` says about a running Pacemaker. Pure.
#pragma once

#include "clusterd/features/setup/model/cutover/record.hpp"

namespace clusterd::procedures {

// Node names are cut at the first dot. Fence devices and agents that only measure the network are left out.
struct PacemakerState {
    std::vector<std::string> online_nodes = {};
    std::vector<OldResource> running = {};
    std::vector<std::string> managed = {};
    std::vector<std::string> troubles = {};  // Such as "the node beta is in standby".
};

Result<PacemakerState> parse_pacemaker_state(std::string const& xml);

}  // namespace clusterd::procedures
