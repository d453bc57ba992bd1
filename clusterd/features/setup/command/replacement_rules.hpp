// When a node may be replaced. Pure.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/status.hpp"
#include "clusterd/features/setup/command/facts.hpp"

namespace clusterd::tool::setup {

// `status` is the survivor's.
bool peer_sends_heartbeats(Status const& status);
// Fails while the old machine shows a sign of life, or the survivor has not taken over from it.
Result<Done> check_survivor(Status const& status, Spec const& spec);

// Fails unless the machine can become this node without losing anything.
Result<Done> check_new_machine(MachineFacts const& machine, NodeSpec const& node, MachineFacts const& survivor);

// The groups that may move to the node as soon as it has joined, without a failure or a command.
std::vector<std::string> groups_drawn_to(Spec const& spec, NodeIndex node);

}  // namespace clusterd::tool::setup
