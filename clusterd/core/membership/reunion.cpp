// See reunion.hpp.
#include "clusterd/core/membership/reunion.hpp"

#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/third_vote.hpp"
#include "clusterd/core/model/warm.hpp"

#include <algorithm>

namespace clusterd {
namespace {

// `quorum force` raises the term by a million, so that no term of the absent node can overtake it.
constexpr std::uint64_t lead_of_a_forced_term = 500'000;

// A node that has just started has not probed its resources yet, but runs none of them.
bool reports_running(GroupSpec const& group, Report const* report) {
    return report && std::ranges::any_of(group.resources, [report](ResourceSpec const& resource) {
               auto const found = report->resources.find(resource.name);
               if (found == report->resources.end() || is_warm(resource) || is_clone(resource)) return false;
               return !found->second.stopped && found->second.state != ResourceState::unknown;
           });
}

NodeIndex newer_side(Reunion const& reunion) {
    return reunion.stored[0]->id > reunion.stored[1]->id ? NodeIndex::a : NodeIndex::b;
}

// Returns the node whose decision applies to a group that both decisions contain.
NodeIndex side_for(GroupSpec const& group, Reunion const& reunion) {
    GroupDecision const& on_a = reunion.stored[0]->groups.at(group.name);
    GroupDecision const& on_b = reunion.stored[1]->groups.at(group.name);
    if (on_a.owner == on_b.owner) return on_a.owner;  // Apart, only the owner changes a group or marks its copies.
    // One node has learned that a move is complete, and the other has not.
    if (on_a.draining_to.has_value() != on_b.draining_to.has_value()) return on_a.draining_to ? NodeIndex::b : NodeIndex::a;
    if (on_a.owner != NodeIndex::a || !fails_over_on_gateway(group)) return newer_side(reunion);
    bool const runs_on_a = reports_running(group, reunion.reports[0]);
    bool const runs_on_b = reports_running(group, reunion.reports[1]);
    if (runs_on_a != runs_on_b) return runs_on_a ? NodeIndex::a : NodeIndex::b;
    // A group is offline only because an operator said so.
    if (!runs_on_a && on_a.wanted_online != on_b.wanted_online) return on_a.wanted_online ? NodeIndex::b : NodeIndex::a;
    return runs_on_a ? reunion.favoured : newer_side(reunion);
}

template <class Entries>
void take_entry(std::string const& key, Entries const& from, Entries& into) {
    into.erase(key);
    if (auto const found = from.find(key); found != from.end()) into.insert(*found);
}

void take_group(GroupSpec const& group, Decision const& from, Decision& into) {
    take_entry(group.name, from.groups, into.groups);
    for (ResourceSpec const& resource : group.resources) {
        if (std::string const* const key = mark_name(resource)) take_entry(*key, from.old_copies, into.old_copies);
        if (!resource.traits.replicated) continue;
        take_entry(resource.name, from.old_copies, into.old_copies);
        take_entry(resource.name, from.copies, into.copies);
    }
}

// A node that was forced or the only vote has decided for both nodes. Otherwise the later configuration wins, because no node
// changes the configuration on the gateway vote.
NodeIndex leading_side(Reunion const& reunion, bool& decided_for_both) {
    for (NodeIndex const node : {newer_side(reunion), other(newer_side(reunion))}) {
        Decision const& decision = *reunion.stored[at(node)];
        bool const forced = decision.id.term > reunion.stored[at(other(node))]->id.term + lead_of_a_forced_term;
        decided_for_both = forced || (has_one_vote(decision) && decision.stores[at(node)] != 0);
        if (decided_for_both) return node;
    }
    std::uint64_t const on_a = reunion.stored[0]->origin.revision;
    std::uint64_t const on_b = reunion.stored[1]->origin.revision;
    if (on_a == on_b) return newer_side(reunion);
    return on_a > on_b ? NodeIndex::a : NodeIndex::b;
}

}  // namespace

DecisionPtr reunite(Reunion const& reunion) {
    auto const& [on_a, on_b] = reunion.stored;
    auto const uses_gateway = [](DecisionPtr const& decision) {
        return decision->config && decision->config->spec.tiebreaker.kind == TiebreakerSpec::Kind::gateway;
    };
    if (!on_a || !on_b || on_a->id.term == on_b->id.term || !uses_gateway(on_a) || !uses_gateway(on_b)) return nullptr;
    bool decided_for_both = false;
    auto result = std::make_shared<Decision>(*reunion.stored[at(leading_side(reunion, decided_for_both))]);
    result->id = std::max(on_a->id, on_b->id);
    if (decided_for_both) return result;
    bool const confirmed = on_a->unconfirmed.until_wall_ms == 0 || on_b->unconfirmed.until_wall_ms == 0;
    if (confirmed && on_a->origin.revision == on_b->origin.revision) result->unconfirmed = {};
    for (GroupSpec const& group : result->config->spec.groups) {
        bool const known_to_a = on_a->groups.contains(group.name);
        bool const known_to_b = on_b->groups.contains(group.name);
        if (known_to_a && known_to_b)
            take_group(group, *reunion.stored[at(side_for(group, reunion))], *result);
        else if (known_to_a || known_to_b)
            take_group(group, known_to_a ? *on_a : *on_b, *result);
    }
    return result;
}

}  // namespace clusterd
