// Knows which parts of the pair still run an earlier release during an upgrade, and refuses a configuration that they cannot read.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/status.hpp"
#include "clusterd/programs/worker/peer/peer_messages.hpp"
#include "config/release.hpp"

#include <algorithm>
#include <array>
#include <string>

namespace clusterd {

class MixedVersions {
public:
    MixedVersions(NodeIndex self, PeerMessages const& peer) : self_(self), peer_(peer) {}

    // Forgets what the peer reported in its last session, and sends this node's capabilities.
    void peer_connected();
    void peer_reads(Release release) { peer_release_ = std::max(peer_release_, release); }
    // Agent hosts survive an upgrade in place, so they can be older than the worker. They count as 0.1, 0.3 or 0.5.
    void found_agent_hosts(NodeIndex node, Release release);

    // `spec` is the active configuration, and `xml` is the valid one that is to replace it.
    Result<Done> check_readable(Spec const& spec, std::string const& xml) const;
    // `release` has introduced `addition`.
    Result<Done> check_known(Spec const& spec, Release release, std::string const& addition) const;
    // An older leader would refuse such a change without saying that an upgrade helps.
    Result<Done> check_live_change(Spec const& active, Spec const& next, bool on_trial) const;
    void add_warnings(Status& status) const;

private:
    void announce_own_hosts() const;

    NodeIndex self_;
    PeerMessages const& peer_;
    Release peer_release_ = Release::v0_1;
    std::array<Release, 2> hosts_{this_release, this_release};  // By node.
};

}  // namespace clusterd
