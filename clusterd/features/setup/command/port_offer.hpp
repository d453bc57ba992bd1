// Setup's offer to open the cluster's own ports. On machines without an active ufw or firewalld, nothing is printed or changed.
#pragma once

#include "clusterd/features/setup/command/session.hpp"

namespace clusterd::tool::setup {

struct RunningCluster;

// Runs `test`. If it throws Stop, makes the offer, and runs it again once the port is open.
void test_link_with_offer(Session& session, PlannedLink const& link, std::function<void()> const& test);
// Returns whether the port was opened.
bool offer_witness_port(Session& session);
// The same in a running cluster, whose other node is not connected.
bool offer_witness_port(Session& session, RunningCluster const& cluster);

// The survivor's daemon has the links' port, so the links of a replacement cannot be tested first.
void offer_ports_of_replacement(Session& session, RunningCluster const& cluster);

// A resource replicates over the first link, in either direction. The tunnel may use any link.
void offer_replication_port(Session& session, int port);

}  // namespace clusterd::tool::setup
