// What an operation knows about the pair, and the conditions that it waits for.
// An obstacle is a clause for people, and is empty if nothing is in the way.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/core/model/status.hpp"
#include "clusterd/wire/readiness.hpp"

#include <functional>
#include <string>
#include <vector>

namespace clusterd::ops {

struct View {
    Now now;
    Status const& status;
    Spec const& spec;
    std::function<Readinesses()> readiness;
    std::function<std::vector<FailoverRecord>()> failovers;
    std::string boot = {};  // It changes when this machine boots.
    std::string run = {};   // It also changes when clusterd is restarted, but not when it is reloaded.
    bool synced = false;    // The peer is connected, and has sent its records.

    NodeStatus const& self() const { return status.nodes[at(status.self)]; }
    NodeStatus const& peer() const { return status.nodes[at(other(status.self))]; }
    NodeStatus const& node(std::string const& name) const { return name == self().name ? self() : peer(); }
    std::string const& other_than(std::string const& name) const { return name == self().name ? peer().name : self().name; }
    GroupStatus const* group(std::string const& name) const;
    std::string owner_of(std::string const& group_name) const;  // It is empty if there is none.
    std::optional<Readiness> readiness_of(std::string const& name) const;
};

bool can_move(GroupSpec const& group);
// The groups that `pause --drain` would move.
std::vector<std::string> movable_groups_on(View const& view, std::string const& node);

// Both nodes are up and joined.
std::string pair_obstacle(View const& view);
// The replicas and mirrors of the group, or of all groups, are current.
std::string copies_obstacle(View const& view, std::string const& group = {});
// Everything that is wanted runs and is healthy.
std::string services_obstacle(View const& view);
// The services would go on without this node.
std::string sparing_obstacle(View const& view, std::string const& node);

// Why this node must not stay paused, or nothing.
std::string need_for_this_node(View const& view);
bool peer_is_lost(View const& view);

}  // namespace clusterd::ops
