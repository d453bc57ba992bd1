// Decides from both nodes' probes whether clients cannot reach this node although its interface has a carrier. Its addresses are
// then blocked, so its groups move in the ordinary way (protocol.md, "An owner that clients cannot reach"). This is no safety rule.
#pragma once

#include "clusterd/core/model/events.hpp"

#include <array>
#include <map>
#include <string>

namespace clusterd {

class Reconciler;
struct NodeView;

class ClientReach {
public:
    explicit ClientReach(NodeIndex self) : self_(self) {}

    void observe(NodeView const& node, event::ReachObserved const& round, Reconciler& reconciler);

    bool has_prompt_router(NodeIndex node) const { return nodes_[at(node)].router_is_prompt; }
    bool has_lost_router(NodeIndex node) const { return nodes_[at(node)].router.is_lost(); }
    // The standby usually reaches this address, and has not done so in its last round.
    bool is_lost(std::string const& address) const;
    // Something is lost, or is not yet known to answer usually. The nodes then probe every second.
    bool needs_quick_rounds() const;

private:
    // What the probes of one router or address have shown.
    struct Trail {
        void note(Instant now, bool answered);
        bool is_lost() const { return is_usual && answers_in_a_row == 0; }
        bool is_unsettled() const { return is_usual ? answers_in_a_row == 0 : answers_in_a_row > 0; }

        bool is_usual = false;
        int answers_in_a_row = 0;
        Instant probed = long_ago, answered_at = long_ago;
    };
    struct NodeTrail {
        Trail router;
        bool router_is_prompt = false;
    };
    struct Address {
        Trail trail;                            // From the probes of whichever node is the standby.
        Instant without_clients_at = long_ago;  // The end of the last round, if no client arrived in it.
        Instant suspected_since = forever;
        bool is_cut_off = false;
    };

    void take(Instant now, event::ReachObserved const& round);
    bool seems_cut_off(NodeView const& node, std::string const& name, Address const& address) const;

    NodeIndex self_;
    Instant last_round_ = Instant{};
    std::array<NodeTrail, 2> nodes_;
    std::map<std::string, Address> addresses_;  // By resource.
};

}  // namespace clusterd
