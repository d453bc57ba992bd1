// `clusterctl add data`, and `clusterctl remove --hand-back` for data directories. Failures are thrown as Stop.
#pragma once

#include "clusterd/programs/clusterctl/cli/syntax.hpp"
#include "clusterd/programs/clusterctl/commands/apply.hpp"
#include "clusterd/programs/clusterctl/procedures/daemon_pair.hpp"
#include "clusterd/wire/actions/data.hpp"
#include "config/edit/edits.hpp"

namespace clusterd::tool {

void add_data_addition(Syntax const& add, Options const& options, Chosen& chosen);

// `removed` are the resources that leave the group of `name`. Both nodes are checked.
procedures::DataHandBack plan_data_hand_back(DaemonPair const& pair, std::string const& name, Spec const& before,
                                             std::set<std::string> const& removed);
// Returns nothing if `name` is not a <data>.
std::optional<int> hand_back_data(Options const& options, std::string const& name, editing::Dependents dependents,
                                  ApplyChoices const& choices, bool dry_run);

// Tells where a plain removal leaves the newest data.
void note_abandoned_data(Spec const& before, editing::Edit& removal);

// The parts that both commands use.
Stop data_refusal(std::string const& why);
// The group must run on a pair whose nodes are both up.
GroupStatus settled_group(DaemonPair const& pair, Status const& status, std::string const& name);
// Those of `names` that are online, in the group's order.
procedures::Texts online_among(GroupStatus const& group, std::set<std::string> const& names);

}  // namespace clusterd::tool
