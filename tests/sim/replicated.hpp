// A simulated pair with one replicated resource, for scripted tests and for random runs.
#pragma once

#include "clusterd/simulation/replicated_service.hpp"

namespace clusterd::sim {

// The group `db` has the replicated resource `store` and an address that depends on it. Alpha is preferred.
ConfigPtr replicated_config(ReplicationSpec const& replication, bool acknowledges_early, bool with_reader = false);

// What else keeps data: the copied directory `files` or the mirror `r0` in the group `db`, or `files` in the group `app`.
enum class OtherData : std::uint8_t { none, copied, mirror, copied_in_own_group };
ConfigPtr with_other_data(ConfigPtr const& base, OtherData data);

class ReplicatedPair {
public:
    explicit ReplicatedPair(ConfigPtr config, std::uint64_t seed = 1);

    void start();
    void run(Ns duration) { cluster.run_until(cluster.now + duration); }
    // Returns false if the condition is still false after `limit`.
    bool run_until(std::function<bool()> const& condition, Ns limit = 30'000 * ms, Ns step = 10 * ms);
    std::string give(NodeIndex node, Verb verb, std::string target, std::string to = {});
    Outcome order(NodeIndex node, Verb verb, std::string target, std::string to = {});

    SimulatedServer& server(NodeIndex node) { return service.servers[at(node)]; }
    bool is_primary(NodeIndex node) { return server(node).role == CopyRole::primary; }
    // As the node `seen_by` has it in its decision.
    bool is_current(NodeIndex node, NodeIndex seen_by) const;
    // There is a primary, and both nodes know that its replica is current.
    bool is_in_sync();

    Cluster cluster;
    ReplicatedService& service;

private:
    std::uint64_t commands_ = 0;
};

// From this seed on, backups are restored too, and the operator chooses, rebuilds and compares copies.
inline constexpr std::uint64_t first_seed_with_restores = 1'000'000;
// From this seed on, a node's storage also fails, fills and hangs.
inline constexpr std::uint64_t first_seed_with_ill_storage = 5'000'000;

// Runs random faults, ends them, and expects a primary with a current replica. It returns what went wrong, or nothing.
std::string run_replicated_seed(std::uint64_t seed, BrokenPromise broken = BrokenPromise::none, OtherData data = OtherData::none);

}  // namespace clusterd::sim
