// See serving_ability.hpp.
#include "clusterd/core/node/serving_ability.hpp"

#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/obstacles.hpp"

#include <algorithm>

namespace clusterd {
namespace {

struct ServedGroups {
    int blocked = 0, served = 0, served_with_address = 0;
};

ServedGroups count_served_groups(Spec const& spec, Decision const& decision, NodeIndex node, NodeFacts const& facts) {
    auto const leads_clients = [](ResourceSpec const& resource) { return resource.traits.leads_clients_here; };
    ServedGroups count;
    for (GroupSpec const& group : spec.groups) {
        auto const placed = decision.groups.find(group.name);
        if (placed == decision.groups.end() || !placed->second.wanted_online) continue;
        if (placed->second.owner != node && (decision.paused[at(node)] || !possible_now(group, decision, node))) continue;
        if (blocked_only_on(spec, group, placed->second, facts, {}) != nullptr) {
            ++count.blocked;
            continue;
        }
        ++count.served;
        if (std::ranges::any_of(group.resources, leads_clients)) ++count.served_with_address;
    }
    return count;
}

}  // namespace

ServingAbility serving_ability(NodeView const& node, NetworkStates const& networks) {
    DecisionPtr const& decision = node.replication.stored();
    Report const& report = node.reconciler.report();
    auto const blocked = [](auto const& resource) { return resource.second.blocked; };
    if (!decision || (networks.count_down() == 0 && std::ranges::none_of(report.resources, blocked))) return ServingAbility::fit;
    Heartbeat const& peer = node.membership.peer();
    NodeFacts const peer_facts{node.peer_report ? &*node.peer_report : nullptr,
                               peer.fitness.networks_down == 0 ? ~0U : peer.networks};
    ServedGroups const here =
        count_served_groups(node.spec(), *decision, node.self(), {&report, ~networks.mask_of(NetworkStates::State::down)});
    ServedGroups const there = count_served_groups(node.spec(), *decision, node.peer(), peer_facts);
    bool const fewer_groups = here.blocked > 0 && here.served < there.served;
    bool const fewer_networks = networks.count_down() > peer.fitness.networks_down && here.served <= there.served;
    if (!fewer_groups && !fewer_networks) return ServingAbility::fit;
    bool const unreachable = here.served_with_address == 0 && (fewer_groups || networks.count_down() == networks.size());
    return unreachable ? ServingAbility::cut_off : ServingAbility::impaired;
}

// A peer without a router that answers it cannot notice that it is cut off too, as when the switch reboots.
bool yields_without_router(NodeView const& node, bool peer_watches_router) {
    DecisionPtr const& decision = node.replication.stored();
    if (!decision) return true;
    Report const* const report = node.peer_report ? &*node.peer_report : nullptr;
    bool const peer_is_willing =
        !decision->paused[at(node.peer())] && (report == nullptr || (!report->leaving && !report->giving_up));
    Heartbeat const& peer = node.membership.peer();
    NodeFacts const peer_facts{report, peer.fitness.networks_down == 0 ? ~0U : peer.networks};
    bool owns_any = false, any_can_move = false;
    for (GroupSpec const& group : node.spec().groups) {
        auto const placed = decision->groups.find(group.name);
        if (placed == decision->groups.end() || !placed->second.wanted_online || placed->second.owner != node.self()) continue;
        owns_any = true;
        if (!group.possible[at(node.peer())]) continue;
        if (!possible_now(group, *decision, node.peer())) return false;
        if (blocked_only_on(node.spec(), group, placed->second, peer_facts, {}) != nullptr) return false;
        any_can_move = true;
    }
    return !owns_any || (any_can_move && peer_is_willing && peer_watches_router);
}

}  // namespace clusterd
