// The one check before a move, a failback, a restart, a drill or an update: is it known that a service could not run afterwards?
// A failover and a node's shutdown never ask.
#pragma once

#include "clusterd/features/update/model/view.hpp"
#include "clusterd/wire/operation.hpp"

#include <set>

namespace clusterd::ops {

// What a node would have to start.
struct Arrival {
    std::string node;
    std::set<std::string> groups = {};
    std::set<std::string> resources = {};
    bool alone = false;  // The other node goes down, so everything about this node counts.
};

// Each finding names its node, and its message is a sentence.
struct Evidence {
    std::vector<Finding> failures = {};  // They are current and definite, and cancel the command unless it is forced.
    std::vector<Finding> doubts = {};

    void overrule();  // Turns the failures into doubts.
    Reason refusal() const;
    std::vector<Reason> warnings() const;
};

// It includes the groups that stay with these, and leaves out what is meant to be offline.
Arrival arrival_of(View const& view, std::vector<std::string> const& groups, std::string const& node);
Arrival arrival_of(View const& view, Decision const& decision, Command const& command);
std::vector<Arrival> arrivals_of(View const& view, Operation const& operation);

// The group's database has data that only its owner has, and that a move would empty.
bool is_loss_of_a_move(Finding const& warning);

Evidence weigh_evidence(View const& view, std::vector<Arrival> const& arrivals);

}  // namespace clusterd::ops
