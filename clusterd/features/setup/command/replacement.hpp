// Brings a blank machine into a running pair, for `clusterctl replace-node` and for a repeated `clusterctl setup`.
//
// Both machines are reached through their helpers, so the command may run on either. Throughout, the session's first node is the
// survivor, and its second node is the new machine.
#pragma once

#include "clusterd/core/model/status.hpp"
#include "clusterd/features/setup/command/session.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"
#include "config/telling.hpp"

namespace clusterd::tool::setup {

struct RunningCluster {
    std::string xml;
    Spec spec;
    Telling telling;
    Status status;

    NodeIndex peer() const { return other(status.self); }
    NodeSpec const& peer_spec() const { return spec.nodes[at(peer())]; }
};
// existing_cluster.cpp. It throws Stop if clusterd does not respond on the machine.
RunningCluster read_running_cluster(Machine& machine);

// replacement_plan.cpp. These functions change nothing.
// Waits a moment for a takeover that is in progress, and throws Stop if the peer may not be replaced.
void require_lost_peer(Session& session, RunningCluster& cluster);
// Sets Session::replacement.
RunningCluster plan_replacement(Session& session);
void print_replacement_plan(Session& session);
void print_missing_software(Session const& session);

// replacement.cpp. Both machines are connected and inspected. Returns the exit code.
int replace_peer(Session& session);
int report_replacement(Session& session);

}  // namespace clusterd::tool::setup
