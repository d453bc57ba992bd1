// The calls of a simulated replicated resource's driver. See replicated_service.hpp.
#include "clusterd/simulation/replicated_service.hpp"

#include <algorithm>
#include <utility>

namespace clusterd::sim {

CopyState ReplicatedService::look(NodeIndex node) {
    CopyState state = servers[at(node)].state();
    DriverOrders const& orders = driver_orders_[at(node)];
    replacements_[at(node)].complete(orders.replace, state);
    if (orders.comparison.empty()) return state;
    bool const equal = servers[0].is_prefix_of(servers[1]) || servers[1].is_prefix_of(servers[0]);
    using Verdict = ComparisonState::Verdict;
    ComparisonState{orders.comparison, equal && !behaviour.copies_differ ? Verdict::equal : Verdict::different}.write(
        state.attributes);
    return state;
}

void ReplicatedService::observe(NodeIndex node) {
    Machine& machine = cluster_.machine(node);
    if (!machine.node || machine.paused || machine.emergency) return;
    observed_[at(node)] = look(node);
    cluster_.deliver(machine, event::CopyObserved{name_, cluster_.clock(node), observed_[at(node)]});
}

void ReplicatedService::act(Machine& machine, Running& running, Running::Queued const& queued) {
    NodeIndex const node = machine.self;
    ActionKind const kind = queued.action.kind;
    bool const sets_waiting = kind == ActionKind::wait_on || kind == ActionKind::wait_off;
    Ns const takes = cluster_.draw(sets_waiting ? behaviour.setting : behaviour.call);
    bool const fails = kind != ActionKind::probe && kind != ActionKind::kill && random_.chance(behaviour.call_fails);
    if (sets_waiting && (!fails || random_.chance(0.5))) order_waiting(node, kind == ActionKind::wait_on, takes);
    if (kind == ActionKind::stop) servers[at(node)].accepts_writes = false;
    cluster_.note(std::string(name_of(node)) + ": call " + std::to_string(static_cast<int>(kind)) + (fails ? " (fails)" : ""));
    cluster_.after(takes + 1, [this, &machine, queued, fails, serial = running.serial] {
        cluster_.finish(machine, name_, serial, [&](Running& resource) { answer(machine, resource, queued, fails); });
    });
}

void ReplicatedService::answer(Machine& machine, Running& resource, Running::Queued const& queued, bool fails) {
    NodeIndex const node = machine.self;
    ActionKind const kind = queued.action.kind;
    if (is_copy_call(kind)) {
        bool const succeeded = !fails && copy_call(node, kind);
        resource.busy = true;  // Delivering the state may already bring the next call.
        observe(node);
        resource.busy = false;
        cluster_.deliver_to(machine, queued.instance, event::CopyCallEnded{name_, queued.action.action, succeeded, "failed"});
        if (resource.truth == Truth::on && servers[at(node)].role != CopyRole::primary) crash_server(node, false);
        return;
    }
    ResourceState state = ResourceState::failed;
    if (kind == ActionKind::probe) state = probe(node);
    if (kind == ActionKind::start && !fails) state = promote(machine, resource);
    if (kind == ActionKind::stop && !fails) state = demote(machine, resource);
    if (kind == ActionKind::kill) {
        kill_server(node);
        state = ResourceState::offline;
    }
    if (state == ResourceState::offline) cluster_.set_truth(machine, resource, Truth::off);
    resource.busy = true;
    observe(node);
    resource.busy = false;
    cluster_.report(machine, resource, queued, state, state == ResourceState::failed ? "the call failed" : "");
}

ResourceState ReplicatedService::probe(NodeIndex node) const {
    SimulatedServer const& server = servers[at(node)];
    if (server.role != CopyRole::primary) return ResourceState::offline;
    return server.accepts_writes ? ResourceState::online : ResourceState::failed;
}

// Arming is refused without a permit.
ResourceState ReplicatedService::promote(Machine& machine, Running& running) {
    bool const permitted = cluster_.clock(machine.self) < machine.permit_end - machine.timing.kill && !machine.emergency;
    if (!permitted || servers[at(machine.self)].role != CopyRole::replica) return ResourceState::failed;
    cluster_.set_truth(machine, running, Truth::on);
    become_primary(machine.self);
    return ResourceState::online;
}

ResourceState ReplicatedService::demote(Machine& machine, Running& /*running*/) {
    SimulatedServer& server = servers[at(machine.self)];
    SimulatedServer& replica = servers[at(other(machine.self))];
    if (server.role != CopyRole::primary) return ResourceState::offline;
    bool const receives = replica.streaming && replica.following && cluster_.now >= cut_until && cluster_.now >= slow_until;
    if (receives && random_.chance(behaviour.demotion_drains)) replica.log = server.log;
    server.role = CopyRole::replica;
    server.waits = false;
    server.acknowledged.reset();
    server.final_position = server.position();
    owed_by_move_ = LogPrefix::of(server.log, server.log.size());
    if (behaviour.id_survives_crash) server.end_process();
    return ResourceState::offline;
}

bool ReplicatedService::copy_call(NodeIndex node, ActionKind kind) {
    SimulatedServer& server = servers[at(node)];
    if (kind == ActionKind::look_at_copy) return true;
    if (kind == ActionKind::wait_on || kind == ActionKind::wait_off) return server.role == CopyRole::primary;
    if (server.role == CopyRole::primary) return false;
    if (kind == ActionKind::follow || kind == ActionKind::rejoin) server.final_position.reset();
    if (kind == ActionKind::start_copy && server.role == CopyRole::stopped) start_server(node);
    if (kind == ActionKind::stop_copy) server.end_process();
    if (kind == ActionKind::rejoin) return rebuild(node);
    if (kind == ActionKind::follow && !replacements_[at(node)].may_follow(driver_orders_[at(node)].replace, server.state()))
        return true;
    if (kind != ActionKind::follow && kind != ActionKind::unfollow) return true;
    server.following = kind == ActionKind::follow && server.role == CopyRole::replica;
    server.streaming = false;
    return server.role == CopyRole::replica;
}

void ReplicatedService::start_server(NodeIndex node) {
    SimulatedServer& server = servers[at(node)];
    if (server.incomplete)
        throw Violation("replication", "a server starts on the half-rebuilt copy of " + std::string(name_of(node)));
    bool const starts_writable = behaviour.broken == BrokenPromise::starts_writable && !server.history.empty();
    server.foreign_server = false;
    server.role = CopyRole::starting;
    cluster_.after(cluster_.draw(behaviour.start), [this, node, &server, starts_writable, life = server.life] {
        if (server.life != life) return;
        server.role = CopyRole::replica;
        if (server.id == 0) server.id = traits_.agent_replicates ? 1 : ++last_number_;
        server.following = behaviour.broken == BrokenPromise::starts_following;
        if (starts_writable) become_primary(node);
    });
}

bool ReplicatedService::rebuild(NodeIndex node) {
    SimulatedServer& server = servers[at(node)];
    ReplaceOrder const& order = driver_orders_[at(node)].replace;
    if (replacements_[at(node)].way_to_rebuild(order, server.state()) == Replacement::Way::forbidden) return false;
    replacements_[at(node)].began(order);
    cluster_.probe("a replica was rebuilt");
    check_overwrite(node);
    server.foreign = false;
    bool const keeps_id = behaviour.broken == BrokenPromise::keeps_id_in_rebuild;
    server.end_process();
    server.role = CopyRole::rebuilding;
    if (!keeps_id) server.id = 0;
    server.log.clear();
    server.history.clear();
    server.needs_rebuild = server.incomplete = !keeps_id;
    cluster_.after(cluster_.draw(behaviour.rebuild), [this, node, &server, life = server.life] {
        if (server.life != life) return;
        SimulatedServer const& primary = servers[at(other(node))];
        server.end_process();
        if (primary.role != CopyRole::primary || cluster_.now < cut_until) return;
        server.log = primary.log;
        server.log.resize(server.log.size() - random_.below(std::min<std::size_t>(server.log.size(), 20) + 1));
        server.needs_rebuild = server.incomplete = false;
    });
    return true;
}

// The order takes effect even if its agent host dies meanwhile.
void ReplicatedService::order_waiting(NodeIndex node, bool waits, Ns takes) {
    SimulatedServer& server = servers[at(node)];
    cluster_.after(takes, [this, node, &server, waits, order = ++order_[at(node)], life = server.life] {
        bool const ended = order != order_[at(node)] && behaviour.broken != BrokenPromise::leaves_old_orders;
        if (!ended && server.life == life && server.role == CopyRole::primary) server.waits = waits;
    });
}

// The worker answers the calls that were in progress, and has the next agent host probe the resource.
void ReplicatedService::crash_host(NodeIndex node) {
    Machine& machine = cluster_.machine(node);
    Running& resource = running(node);
    if (!machine.node || machine.frozen || machine.emergency) return;
    cluster_.note(std::string(name_of(node)) + ": the agent host crashes");
    owed_by_move_.reset();
    servers[at(node)].final_position.reset();
    replacements_[at(node)] = {};
    auto lost = std::exchange(resource.queue, {});
    if (resource.busy) lost.push_front(resource.current);
    ++resource.serial;
    resource.busy = false;
    for (Running::Queued const& queued : lost) {
        if (is_copy_call(queued.action.kind))
            cluster_.deliver_to(machine, queued.instance, event::CopyCallEnded{name_, queued.action.action, false, "host lost"});
        else
            cluster_.report(machine, resource, queued, ResourceState::unknown, "host lost");
    }
    if (resource.truth == Truth::on && servers[at(node)].role != CopyRole::primary) crash_server(node, false);
}

}  // namespace clusterd::sim
