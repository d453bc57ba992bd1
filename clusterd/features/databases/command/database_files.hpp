// The first copy of an adopted server's configuration.
#pragma once

#include "clusterd/features/databases/command/adoption_plan.hpp"
#include "clusterd/programs/clusterctl/procedures/daemon_pair.hpp"

namespace clusterd::tool {

machine::FirstCopy plan_database_files(DaemonPair const& pair, AdoptionPlan const& plan, Spec const& spec);

// The temporary group has the sets that are new in `proposed`.
CheckedFile with_staged_files(CheckedFile const& original, Spec const& proposed, std::string const& source);

}  // namespace clusterd::tool
