// Knows which parts of the pair still run an earlier release during an upgrade, and refuses a configuration that they cannot read.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/status.hpp"
#include "clusterd/programs/worker/peer/peer_messages.hpp"

#include <algorithm>
#include <array>
#include <string>

namespace clusterd {

class MixedVersions {
public:
    MixedVersions(NodeIndex self, PeerMessages const& peer) : self_(self), peer_(peer) {}

    // Forgets what the peer reported in its last session, and sends this node's capabilities.
    void peer_connected();
    void peer_reads_second_format() { peer_format_ = Format::second; }
    void peer_has_duties() { peer_format_ = std::max(peer_format_, Format::third); }  // They came with the third format.
    void peer_reads_fourth_format() { peer_format_ = Format::fourth; }
    void peer_reads_fifth_format() { peer_format_ = Format::fifth; }
    void peer_reads_sixth_format() { peer_format_ = Format::sixth; }
    void peer_reads_seventh_format() { peer_format_ = Format::seventh; }
    // Agent hosts survive an upgrade in place, so they can be older than the worker.
    void found_old_agent_hosts(NodeIndex node);
    void found_third_format_hosts(NodeIndex node);
    void found_fifth_format_hosts(NodeIndex node);

    // `spec` is the active configuration, and `xml` is the valid one that is to replace it.
    Result<Done> check_readable(Spec const& spec, std::string const& xml) const;
    Result<Done> check_runnable(Spec const& next) const;
    Result<Done> check_seventh_format(Spec const& spec, std::string const& addition) const;
    // An older leader would refuse such a change without saying that an upgrade helps.
    Result<Done> check_live_change(Spec const& active, Spec const& next, bool on_trial) const;
    void add_warnings(Status& status) const;

private:
    enum class Format { first, second, third, fourth, fifth, sixth, seventh };  // See config/first_format.hpp and its successors.
    enum class AgentHosts { current, fifth_format, third_format, old };

    Result<Done> check_sixth_format(Spec const& spec, std::string const& addition) const;

    NodeIndex self_;
    PeerMessages const& peer_;
    Format peer_format_ = Format::first;
    std::array<AgentHosts, 2> hosts_{AgentHosts::current, AgentHosts::current};  // By node.
};

}  // namespace clusterd
