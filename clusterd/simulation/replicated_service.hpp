// A replicated resource in the simulator: both servers, their drivers, and a client that writes.
//
// The servers keep the promises of resources/replication/engine.hpp and nothing more. The invariant is that a primary which clients
// can reach has every acknowledged write. A planned move must also keep the writes that were not acknowledged.
// Restored data must stay as it is until an operator gives it up or it is promoted.
#pragma once

#include "clusterd/core/model/replacement.hpp"
#include "clusterd/simulation/cluster.hpp"
#include "clusterd/simulation/replicated_log.hpp"

namespace clusterd::sim {

// A promise that a server can be made to break, to show that the invariant depends on it.
enum class BrokenPromise : std::uint8_t { none, starts_writable, starts_following, keeps_id_in_rebuild, leaves_old_orders };

struct ServerBehaviour {
    bool id_survives_crash = true;
    bool resynchronises_itself = false;  // A replica that has diverged takes the primary's log without being asked.
    bool copies_differ = false;          // A comparison finds a difference that the logs do not show.
    double call_fails = 0;
    double demotion_drains = 1;  // The replica gets the end of the log.
    Range call{ms, 5 * ms};
    Range setting{ms, 5 * ms};  // Until a change of waiting is in effect.
    Range start{20 * ms, 50 * ms};
    Range rebuild{100 * ms, 500 * ms};
    BrokenPromise broken = BrokenPromise::none;
};

class ReplicatedService {
public:
    ReplicatedService(Cluster& cluster, ResourceSpec const& resource);

    // What the rest of the simulator tells it.
    void act(Machine& machine, Running& running, Running::Queued const& queued);
    void set_access(NodeIndex node, effect::CopyAccess const& access) { admit_until_[at(node)] = access.admit_until; }
    void set_view(NodeIndex node, CopyView const& view) { driver_orders_[at(node)] = DriverOrders::read(view.properties); }
    void armed_server_killed(NodeIndex node);
    void service_ended(NodeIndex node);
    void worker_started();

    // Faults.
    void crash_server(NodeIndex node, bool loses_data);
    void crash_host(NodeIndex node);
    // Somebody ends the server, and puts other data in its place.
    void restore(NodeIndex node);
    void give_up_restored(NodeIndex node) { restored_[at(node)] = false; }
    // An operator has accepted that the next primary may lack acknowledged writes.
    void accept_loss() { loss_accepted_ = true; }

    ServerBehaviour behaviour;
    Ns cut_until = 0;   // The replication link is down.
    Ns slow_until = 0;  // The replica receives nothing, but stays connected.
    bool client_writes = true;
    std::array<SimulatedServer, 2> servers;
    LogPrefix acknowledged;

private:
    // replicated_service.cpp: the servers and the client.
    void tick();
    void replicate(NodeIndex replica);
    void serve_client(NodeIndex node);
    void check_primary(NodeIndex node);
    void become_primary(NodeIndex node);
    void check_overwrite(NodeIndex node) const;
    void kill_server(NodeIndex node);
    bool is_reachable(NodeIndex node) const;
    bool has_bounded_loss() const;

    // replicated_driver.cpp: the driver's calls.
    void answer(Machine& machine, Running& resource, Running::Queued const& queued, bool fails);
    CopyState look(NodeIndex node);
    void observe(NodeIndex node);
    ResourceState probe(NodeIndex node) const;
    ResourceState promote(Machine& machine, Running& running);
    ResourceState demote(Machine& machine, Running& running);
    bool copy_call(NodeIndex node, ActionKind kind);
    void start_server(NodeIndex node);
    bool rebuild(NodeIndex node);
    void order_waiting(NodeIndex node, bool waits, Ns takes);
    Running& running(NodeIndex node) { return cluster_.machine(node).running.at(name_); }

    Cluster& cluster_;
    std::string const name_;
    ResourceTraits const traits_;
    ReplicationSpec const spec_;
    Random random_;
    std::uint64_t last_number_ = 1;  // Of writes, ids and histories.
    std::array<Instant, 2> admit_until_{forever, forever};
    std::array<std::uint64_t, 2> order_{};  // A new order ends the earlier ones.
    std::array<CopyState, 2> observed_;
    std::optional<LogPrefix> owed_by_move_;  // The demoted primary's whole log, while nothing else has gone wrong.
    bool loss_accepted_ = false;
    std::array<DriverOrders, 2> driver_orders_;
    std::array<Replacement, 2> replacements_;
    std::array<bool, 2> restored_{};
};

}  // namespace clusterd::sim
