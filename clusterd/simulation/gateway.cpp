// The router that is a pair's third vote, and the worker's probes of it and of the groups' addresses. This file also decides when
// two owners are excused, and checks that one owner remains after the nodes meet (protocol.md, "A gateway as the third vote").
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/third_vote.hpp"
#include "clusterd/simulation/cluster.hpp"

#include <algorithm>

namespace clusterd::sim {
namespace {

bool claims(Machine const& machine, std::string const& group) {
    DecisionPtr const decision = machine.node ? machine.node->decision() : machine.stored;
    if (!decision || !decision->groups.contains(group)) return false;
    return decision->groups.at(group).owner == machine.self || decision->groups.at(group).draining_to == machine.self;
}

// The core is asked nothing here, because the core is what is judged.
bool has_address_and_no_data(GroupSpec const& group) {
    auto const is_address = [](ResourceSpec const& resource) { return resource.traits.floating_address; };
    auto const has_data = [](ResourceSpec const& resource) {
        return resource.traits.uses_block_device() || resource.traits.copied || resource.traits.replicated ||
               resource.traits.shares_data;
    };
    return !group.shares_data && std::ranges::any_of(group.resources, is_address) &&
           std::ranges::none_of(group.resources, has_data);
}

// Every group of the node's decision is either wholly online there or belongs to the other node.
bool runs_all_its_groups(Machine const& machine) {
    DecisionPtr const decision = machine.node ? machine.node->decision() : nullptr;
    if (!decision || machine.frozen || machine.emergency) return false;
    return std::ranges::all_of(machine.config->spec.groups, [&](GroupSpec const& group) {
        auto const placed = decision->groups.find(group.name);
        if (placed == decision->groups.end() || placed->second.draining_to) return false;
        Truth const expected = placed->second.owner == machine.self ? Truth::on : Truth::off;
        return std::ranges::all_of(group.resources,
                                   [&](auto const& each) { return machine.running.at(each.name).truth == expected; });
    });
}

}  // namespace

bool Cluster::reaches_gateway(NodeIndex node) const {
    return !conditions.gateway_down && !conditions.cable_cut[at(node)];
}

bool Cluster::nodes_hear_each_other() const {
    return now - std::min(memory.echoed[0], memory.echoed[1]) < spec().timing.suspect.count();
}

bool Cluster::answers_for(NodeIndex node, GroupSpec const& group) const {
    Machine const& holder = machine(node);
    if (conditions.lan_split || conditions.cable_cut[0] || conditions.cable_cut[1] || holder.paused) return false;
    return std::ranges::any_of(group.resources, [&](ResourceSpec const& resource) {
        auto const found = holder.running.find(resource.name);
        if (found == holder.running.end() || !found->second.address) return false;
        return found->second.truth == Truth::on && !found->second.gate_shut && permitted(node);
    });
}

// As programs/worker/votes/gateway_watch.cpp does it, except that every group with an address is probed.
void Cluster::gateway_round(Machine& prober, std::uint64_t instance, GatewayRound last) {
    if (!prober.node || prober.instance != instance) return;
    if (!prober.frozen && last.probed) deliver_to(prober, instance, *std::exchange(last.probed, std::nullopt));
    if (!prober.node || prober.instance != instance) return;
    bool const joined = prober.resume.role == Role::joined;
    if (!prober.frozen) {
        Instant const sent = clock(prober.self);
        if (reaches_gateway(prober.self) && (conditions.gateway_loss == 0 || !random.chance(conditions.gateway_loss)))
            after(2 * draw(conditions.delay),
                  [this, &prober, instance, sent] { deliver_to(prober, instance, event::GatewayAnswered{sent}); });
        if (!joined) last.probed = event::AddressesProbed{sent, silent_groups(prober)};
    }
    check_reunion();
    Ns const interval = gateway_probe_interval(spec().timing).count();
    after(interval + draw(conditions.scheduling), [this, &prober, instance, last] { gateway_round(prober, instance, last); });
}

// Two owners are excused only if both nodes reach the gateway, and no heartbeat or probe shows either node the other.
std::set<std::string> Cluster::silent_groups(Machine const& prober) {
    Machine const& peer = machine(other(prober.self));
    bool const peer_may_serve = permitted(peer.self) || (peer.node && !peer.frozen);
    bool const peer_needs_no_gateway = peer.stored && has_one_vote(*peer.stored);
    bool const one_hears = now - std::max(memory.heard[0], memory.heard[1]) < 2 * spec().timing.heartbeat.count();
    bool const partition = reaches_gateway(prober.self) && (reaches_gateway(peer.self) || peer_needs_no_gateway) &&
                           peer_may_serve && !nodes_hear_each_other() && !one_hears;
    std::set<std::string> silent;
    for (GroupSpec const& group : prober.config->spec.groups) {
        if (answers_for(peer.self, group)) continue;
        silent.insert(group.name);
        if (partition && has_address_and_no_data(group) && claims(peer, group.name)) memory.partitioned = true;
    }
    return silent;
}

bool Cluster::two_owners_excused(std::string const& resource) const {
    return memory.partitioned && std::ranges::any_of(machines, [&](Machine const& each) {
               GroupSpec const* const group = find_by_name(each.config->spec, resource).group;
               return group && has_address_and_no_data(*group);
           });
}

// If each node runs exactly the groups of its decision, the heartbeats alone must end an overlap. Otherwise the first decision
// after the join must end it.
void Cluster::check_reunion() {
    if (!memory.partitioned) return;
    bool const overlap = std::ranges::any_of(machines[0].running, [this](auto const& each) {
        return active(NodeIndex::a, each.first) && active(NodeIndex::b, each.first) && !may_be_on_both(*each.second.spec);
    });
    bool const in_step = std::ranges::all_of(machines, [](Machine const& each) {
        return each.node && !each.frozen && !each.emergency && each.resume.role == Role::joined &&
               id_of(each.node->decision()).term == each.resume.joined_term;
    });
    if (in_step && overlap) throw Violation("reunion", "a group runs on both nodes although they have rejoined");
    if (in_step) memory.partitioned = false;
    bool const obvious = overlap && nodes_hear_each_other() && std::ranges::all_of(machines, runs_all_its_groups);
    memory.overlap_heard_since = obvious ? std::min(memory.overlap_heard_since, now) : never;
    if (!obvious) return;
    Timing const& timing = spec().timing;
    Ns const lost_heartbeats = conditions.loss > 0 || conditions.late > 0 || conditions.overtaken > 0 ? timing.suspect.count() : 0;
    if (now - memory.overlap_heard_since > 3 * timing.heartbeat.count() + lost_heartbeats + conditions.scheduling.high)
        throw Violation("reunion", "a group still runs on both nodes three heartbeats after they have met");
}

}  // namespace clusterd::sim
