// Setup's offer to open the cluster's own ports. On machines without an active ufw or firewalld, nothing is printed or changed.
#pragma once

#include "clusterd/programs/clusterctl/setup/session.hpp"

namespace clusterd::tool::setup {

struct RunningCluster;

// These functions run `test`. If it throws Stop, they make the offer, and run it again once the port is open.
void test_link_with_offer(Session& session, PlannedLink const& link, std::function<void()> const& test);
void test_witness_with_offer(Session& session, std::function<void()> const& test);

// The survivor's daemon has the links' port, so the links of a replacement cannot be tested first.
void offer_ports_of_replacement(Session& session, RunningCluster const& cluster);

// Cleans up after a command that ends before its plan is carried out. Returns sentences about the state of the machines.
std::string close_opened_ports(Session const& session);

// A database replicates over the first link, in either direction.
void offer_replication_port(Session& session, int port);

}  // namespace clusterd::tool::setup
