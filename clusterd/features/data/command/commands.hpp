// The entry points of the feature data that need no header of their own.
#pragma once

#include <string>
#include "clusterd/core/model/ids.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/procedures/node_duties.hpp"

namespace clusterd::tool {

// `clusterctl add accounts`: it selects the Unix accounts that follow a group, and shows them.
void add_accounts_addition(Syntax const& add, Options const& options, Chosen& chosen);

// `copy verify` and `copy use` for a copied <data>. Both cover all copied directories of its group.
int verify_directory_copies(Options const& options, std::string const& resource);
int use_directory_copy(Options const& options, std::string const& resource, NodeIndex node);

// Translates the actions on mirrors to the request "mirror/step".
void offer_mirror_actions(procedures::Performer& performer, NodeDuties const& duties);

}  // namespace clusterd::tool
