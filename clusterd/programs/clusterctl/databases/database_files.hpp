// The first copy of an adopted server's configuration.
//
// The replica's server starts as soon as the resource exists, and must already find the primary's port, paths and passwords.
// A temporary group with only the <files> elements therefore comes first.
#pragma once

#include "clusterd/programs/clusterctl/databases/adoption_plan.hpp"
#include "clusterd/programs/clusterctl/databases/database_pair.hpp"

namespace clusterd::tool {

machine::FirstCopy plan_database_files(DatabasePair const& pair, AdoptionPlan const& plan, Spec const& spec);

// The temporary group has the sets that are new in `proposed`.
CheckedFile with_staged_files(CheckedFile const& original, Spec const& proposed, std::string const& source);
// An adoption that was killed may have left that group.
CheckedFile without_staged_files(CheckedFile const& active);
void push_staged_files(DatabasePair const& pair, Spec const& staged, AdoptionPlan const& plan);

}  // namespace clusterd::tool
