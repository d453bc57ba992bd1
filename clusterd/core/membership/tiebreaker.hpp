// What a node may do without its peer in a pair whose third vote is a fence device or a gateway (protocol.md, "Fence devices as
// the third vote" and "A gateway as the third vote").
//
// Membership decides when the role changes (tiebreak.cpp). This class keeps the rights that those changes depend on.
#pragma once

#include "clusterd/core/membership/deaf_peer.hpp"
#include "clusterd/core/model/resume.hpp"
#include "clusterd/core/model/spec.hpp"

#include <set>
#include <string>

namespace clusterd {

class Tiebreaker {
public:
    using Kind = TiebreakerSpec::Kind;

    // What the rest of the node knows (node/tiebreak_watch.hpp).
    struct Facts {
        Kind kind = Kind::none;
        bool settled = false;              // The newest stored decision is committed, is of the present term, and lists both nodes.
        bool gives_up_vote = false;        // The node is leaving and runs nothing, so the peer may become the only vote.
        bool changes_config = false;       // The newest stored decision is the first of the two that change the configuration.
        bool owns_fixed_group = false;     // It gives this node a group that does not fail over on the gateway vote.
        bool own_addresses_free = false;   // Nobody answers for the addresses of the other groups that it gives this node.
        std::uint32_t groups_of_peer = 0;  // How many groups it allows on the peer.
        Claims claims = 0;
        std::set<std::string> const* contested = nullptr;  // The groups of this node that a deaf peer claims, or null.
        bool runs_contested_group = false;
    };

    Tiebreaker() = default;
    explicit Tiebreaker(TiebreakMemory const& memory) : memory_(memory) {}
    TiebreakMemory const& memory() const { return memory_; }

    // `joined` is the last term that this process joined. `may_run` says that the permit is valid and not about to expire.
    void observe(Facts const& facts, Role role, Term joined, bool may_run);
    void note_joined() { memory_.peer_off = false; }
    void note_peer_off() { memory_.peer_off = true; }
    void note_gateway_vote() { memory_.apart = true; }
    void note_permit_ended() { memory_.unbroken = false; }
    void forget_rights() { memory_.current = memory_.unbroken = memory_.peer_off = false; }

    Kind kind() const { return static_cast<Kind>(memory_.kind); }
    // This process knows every decision that both nodes have committed, and the peer cannot have become the only vote.
    bool current() const { return memory_.current; }
    // In addition, its permit has not ended since then, so the peer has had no reason to take its groups.
    bool unbroken() const { return memory_.unbroken; }
    // The peer was confirmed to be off, and the nodes have not been joined since.
    bool peer_off() const { return memory_.peer_off; }
    // This node has been alone on the gateway vote, and the nodes have not committed a decision together since.
    bool apart() const { return memory_.apart; }

private:
    TiebreakMemory memory_;
};

}  // namespace clusterd
