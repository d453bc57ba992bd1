// The configurations through which a cut-over leads clusterd, and the order of the groups and resources. Pure.
#pragma once

#include "clusterd/core/model/spec.hpp"

#include <set>

namespace clusterd::procedures {

using GroupNames = std::set<std::string>;
using GroupOwners = std::map<std::string, std::string>;

// The nodes, third vote and timing of setup's configuration, with the rest of the import's.
std::string merged_configuration(std::string const& planned, std::string const& imported, bool imported_vote, bool shares_data);

std::string with_only_groups(std::string const& xml, GroupNames const& groups);
// The groups start on these nodes, and do not fail back.
std::string with_owners(std::string const& xml, GroupOwners const& owners);
std::string without_hooks(std::string const& xml);

GroupNames names_of_groups(Spec const& spec);
// Groups change their manager one by one, so that none waits for another. Groups that refer to each other come last, together.
std::vector<GroupNames> handover_batches(Spec const& spec);
std::vector<ResourceSpec> in_start_order(Spec const& spec, GroupNames const& groups);
std::vector<std::string> in_stop_order(Spec const& spec, GroupNames const& groups);

// Without prefix lengths. The result is empty for other types than ip-address.
std::vector<std::string> virtual_addresses(ResourceSpec const& resource);

}  // namespace clusterd::procedures
