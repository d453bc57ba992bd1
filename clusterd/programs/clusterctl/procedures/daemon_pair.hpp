// The nodes of a running pair, reached through their daemons. The first node is the one that clusterctl is connected to.
#pragma once

#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "clusterd/programs/clusterctl/procedures/terminal_pair.hpp"

namespace clusterd::tool {

class DaemonPair final : public TerminalPair {
public:
    // Throws Stop while another procedure runs on either node.
    DaemonPair(Options const& given, bool yes);

    // False if a node is down or older than 0.4.0, or if the caller is not root on a node. The journals are then only in memory.
    bool stores_journals() const { return static_cast<bool>(lock_); }

private:
    UniqueFd lock_;
};

// The actions of wire/actions/cluster.hpp, which setup's helper offers too.
void offer_cluster_actions(procedures::Performer& performer, Options const& options);

}  // namespace clusterd::tool
