// Reads the configuration of the Pacemaker cluster that runs on this machine.
#pragma once

#include "config/import/import.hpp"

namespace clusterd::tool {

// Throws Stop if cibadmin is missing or fails.
importing::InputFile query_cib();

// The nodes of Corosync's node list that have a name and numeric addresses. The result is empty if Corosync does not respond.
std::vector<importing::NodeAddresses> query_corosync_nodes();

}  // namespace clusterd::tool
