// `clusterctl add ...` and `clusterctl remove NAME`: they edit the active configuration, and apply the result.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"
#include "clusterd/programs/clusterctl/commands/apply.hpp"
#include "config/edit/edits.hpp"
#include "config/text/values.hpp"

namespace clusterd::tool {

void add_editing(Syntax const& app, Options const& options, Chosen& chosen);

using EditFunction = std::function<Result<editing::Edit>(std::string const& xml, Spec const& spec)>;

// Shows the edit of the active configuration, and applies it. An edit that changes nothing needs a note that says so.
int apply_change(Options const& options, bool dry_run, ApplyChoices const& choices, EditFunction const& change);

// They supply the prefix length of a new address.
std::vector<IpPrefix> subnets_of_this_machine();

}  // namespace clusterd::tool
