// The steps of an adoption that follow the new configuration.
#pragma once

#include "clusterd/programs/clusterctl/databases/adoption_plan.hpp"
#include "clusterd/programs/clusterctl/databases/database_pair.hpp"

namespace clusterd::tool {

// This is the only step that interrupts the server.
void make_first_primary(DatabasePair const& pair, AdoptionPlan const& plan, std::string const& resource);
void await_first_replica(DatabasePair const& pair, std::string const& resource);

}  // namespace clusterd::tool
