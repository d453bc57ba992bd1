// The servers and the client of a simulated replicated resource. The driver's calls are in replicated_driver.cpp.
#include "clusterd/simulation/replicated_service.hpp"

#include <algorithm>
#include <utility>

namespace clusterd::sim {
namespace {

constexpr std::array<NodeIndex, 2> both_servers{NodeIndex::a, NodeIndex::b};

}  // namespace

ReplicatedService::ReplicatedService(Cluster& cluster, ResourceSpec const& resource)
    : cluster_(cluster), name_(resource.name), traits_(resource.traits), spec_(resource.replication), random_(cluster.setup.seed) {
    behaviour.id_survives_crash = !traits_.acknowledges_early;
    behaviour.resynchronises_itself = traits_.acknowledges_early;
    cluster_.after(ms, [this] { tick(); });
}

void ReplicatedService::tick() {
    cluster_.after(random_.between(20, 100) * ms, [this] { tick(); });
    for (NodeIndex const node : both_servers) {
        Machine const& machine = cluster_.machine(node);
        if (!machine.node || machine.resume.role != Role::joined) owed_by_move_.reset();
        if (cluster_.storage[at(node)] > StorageFault::none) owed_by_move_.reset();
        serve_client(node);
    }
    for (NodeIndex const node : both_servers) replicate(node);
    for (NodeIndex const node : both_servers) {
        SimulatedServer const& server = servers[at(node)];
        bool const news = server.role == CopyRole::primary || look(node) != observed_[at(node)];
        if (news && !running(node).busy && random_.chance(0.8)) observe(node);
    }
}

// The gate is left out here, so that a primary which has outlived its permit can still mislead a replica.
void ReplicatedService::replicate(NodeIndex replica_node) {
    SimulatedServer& replica = servers[at(replica_node)];
    SimulatedServer& primary = servers[at(other(replica_node))];
    bool const paused = cluster_.machine(NodeIndex::a).paused || cluster_.machine(NodeIndex::b).paused;
    bool const connected = replica.role == CopyRole::replica && replica.following && primary.role == CopyRole::primary &&
                           cluster_.now >= cut_until && !paused && !running(other(replica_node)).frozen;
    if (connected) check_overwrite(replica_node);
    if (connected && !replica.is_prefix_of(primary)) {
        if (behaviour.resynchronises_itself) {
            replica.log = primary.log;
        } else {
            replica.needs_rebuild = true;
            replica.following = false;
        }
    }
    replica.streaming = connected && replica.following;
    if (!replica.streaming) return primary.acknowledged.reset();
    replica.history = primary.history;
    if (cluster_.now >= slow_until) {
        std::size_t const length = std::min<std::size_t>(primary.log.size(), replica.log.size() + random_.below(12));
        while (replica.log.size() < length) replica.log.push_back(primary.log[replica.log.size()]);
    }
    primary.acknowledged = replica.log.size();
}

bool ReplicatedService::is_reachable(NodeIndex node) const {
    if (servers[at(node)].role != CopyRole::primary || cluster_.machine(node).running.at(name_).frozen) return false;
    return cluster_.permitted(node) && !cluster_.stale(node);
}

bool ReplicatedService::has_bounded_loss() const {
    return spec_.mode == ReplicationMode::async || traits_.acknowledges_early;
}

void ReplicatedService::serve_client(NodeIndex node) {
    if (!is_reachable(node)) return;
    check_primary(node);
    SimulatedServer& server = servers[at(node)];
    if (client_writes && server.accepts_writes && cluster_.clock(node) < admit_until_[at(node)] && random_.chance(0.8))
        server.log.push_back({++last_number_, cluster_.now});
    if (server.log.empty()) return;
    // A client of a server that acknowledges early asks for the replica's confirmation, as with WAIT.
    std::size_t length = server.waits || has_bounded_loss() ? server.acknowledged.value_or(0) : server.log.size();
    if (has_bounded_loss()) {
        Ns const bound = server.log.back().accepted_at - spec_.max_loss.count() * 102 / 100;
        length = std::max(length, acknowledged.length);
        while (length < server.log.size() && server.log[length].accepted_at < bound) ++length;
    }
    if (length > acknowledged.length) acknowledged = LogPrefix::of(server.log, length);
}

void ReplicatedService::check_primary(NodeIndex node) {
    if (is_reachable(other(node))) throw Violation("1", "clients reach two primaries of " + name_);
    if (acknowledged.is_in(servers[at(node)].log)) return;
    if (!loss_accepted_ && !spec_.accepts_loss && !traits_.agent_replicates)
        throw Violation("replication", "the primary on " + std::string(name_of(node)) + " lacks an acknowledged write");
    acknowledged = {};
}

void ReplicatedService::become_primary(NodeIndex node) {
    SimulatedServer& server = servers[at(node)];
    server.role = CopyRole::primary;
    server.foreign = restored_[at(node)] = false;
    server.history = std::to_string(++last_number_);
    server.streaming = false;
    server.accepts_writes = true;
    server.waits = spec_.mode == ReplicationMode::strict;
    server.final_position.reset();
    if (!is_reachable(node)) return;
    cluster_.probe("a replica was promoted");
    check_primary(node);
    loss_accepted_ = false;
    if (auto const owed = std::exchange(owed_by_move_, std::nullopt); owed && !owed->is_in(server.log))
        throw Violation("replication", "a planned move to " + std::string(name_of(node)) + " lost a write");
}

void ReplicatedService::kill_server(NodeIndex node) {
    SimulatedServer& server = servers[at(node)];
    if (server.role == CopyRole::stopped) return;
    if (!behaviour.id_survives_crash && !traits_.agent_replicates) {
        server.id = 0;
        if (!server.foreign) server.log.resize(random_.below(server.log.size() + 1));
    }
    server.end_process();
    owed_by_move_.reset();
}

void ReplicatedService::armed_server_killed(NodeIndex node) {
    if (servers[at(node)].role == CopyRole::primary) kill_server(node);
}

void ReplicatedService::service_ended(NodeIndex node) {
    kill_server(node);
    servers[at(node)].final_position.reset();
    admit_until_[at(node)] = forever;
    replacements_[at(node)] = {};
}

// A new worker does not know how far the replica was behind, so the bound on the loss begins again.
void ReplicatedService::worker_started() {
    owed_by_move_.reset();
    for (SimulatedServer& server : servers)
        for (std::size_t index = acknowledged.length; index < server.log.size(); ++index)
            server.log[index].accepted_at = cluster_.now;
}

void ReplicatedService::check_overwrite(NodeIndex node) const {
    if (restored_[at(node)]) throw Violation("replication", "restored data on " + std::string(name_of(node)) + " was overwritten");
}

void ReplicatedService::restore(NodeIndex node) {
    if (cluster_.machine(node).paused) return;
    cluster_.note(std::string(name_of(node)) + ": a backup is restored");
    SimulatedServer& server = servers[at(node)];
    kill_server(node);
    owed_by_move_.reset();
    server.log = {{++last_number_, cluster_.now}};
    server.id = ++last_number_;
    server.history.clear();
    server.needs_rebuild = server.incomplete = false;
    server.foreign = restored_[at(node)] = true;
    crash_server(node, false);
}

void ReplicatedService::crash_server(NodeIndex node, bool loses_data) {
    Machine& machine = cluster_.machine(node);
    SimulatedServer& server = servers[at(node)];
    if (!machine.guard || machine.paused) return;
    cluster_.note(std::string(name_of(node)) + ": the server crashes" + (loses_data ? " and loses its data" : ""));
    kill_server(node);
    if (loses_data) {
        owed_by_move_.reset();
        server.log.clear();
        server.id = 0;
        server.needs_rebuild = server.incomplete = server.foreign = restored_[at(node)] = false;
    }
    Running& resource = running(node);
    if (resource.busy || resource.truth != Truth::on) return;
    cluster_.set_truth(machine, resource, Truth::off);
    observe(node);
    cluster_.deliver(machine, event::ResourceChanged{name_, 0, ResourceState::failed, "the server has stopped"});
}

}  // namespace clusterd::sim
