// A read-only view of a node, and the questions that several of its parts ask.
//
// Node::Impl owns everything that the view refers to. StepDown, CleanLeave, Handover and Leader each own their state, and see the
// rest of the node through this view.
#pragma once

#include "clusterd/core/copies/node_copies.hpp"
#include "clusterd/core/membership/membership.hpp"
#include "clusterd/core/membership/replication.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/emergency.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/core/node/sync_health.hpp"
#include "clusterd/core/reconciler/reconciler.hpp"

namespace clusterd {

struct NodeView {
    StartState const& start;
    Now const& now;           // The time of the current step, or of the last one.
    ConfigPtr const& config;  // The active configuration.
    GroupsByName const& groups;
    Membership const& membership;
    Replication const& replication;
    Reconciler const& reconciler;
    Copies const& copies;
    SyncHealth const& channel;
    Emergency const& emergency;
    std::optional<Report> const& peer_report;  // The last one received. It may be from an earlier incarnation.

    NodeIndex self() const { return start.self; }
    NodeIndex peer() const { return other(start.self); }
    Spec const& spec() const { return config->spec; }
    std::string const& self_name() const { return name_of(spec(), self()); }
    std::string const& peer_name() const { return name_of(spec(), peer()); }
    bool joined() const { return membership.role() == Role::joined; }

    // The permit is valid and not about to expire.
    bool may_run() const;
    // In addition, the node acts on a committed decision of the current term.
    bool may_start() const;

    // The reports that are current, by node. The peer's is null unless it is joined.
    std::array<Report const*, 2> known_reports() const;
    // For each node, one bit for each network that is up there.
    std::array<std::uint32_t, 2> networks_up() const;
    // The group's entry in the decision that this node acts on, or null.
    GroupDecision const* decided(GroupSpec const& group) const;
    // For the status: what this node acts on, or a newer decision that it has only read from the disk.
    DecisionPtr newest_known() const {
        return membership.role() == Role::seeking && replication.found() ? replication.found() : replication.acting();
    }
    // The decision gives the group to this node, and the peer could run it.
    bool could_move_to_peer(GroupSpec const& group) const;

    bool peer_can_take_groups() const;
    // The peer has reported that it is stopping, and that nothing runs there any more.
    bool peer_left() const;
    // For a joined node whose sync channel does not work: since when.
    Instant sync_down_since() const { return std::max(channel.last_useful(), membership.joined_since()); }

    // What the node knows about the pair now, as text that is recorded with an event (evidence.cpp).
    std::string evidence() const;
};

}  // namespace clusterd
