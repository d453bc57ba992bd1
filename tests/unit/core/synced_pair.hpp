// A simulated pair whose replicated resource has a primary on alpha and a current replica.
#pragma once

#include "tests/sim/replicated.hpp"

#include <gtest/gtest.h>

namespace clusterd::sim::replicated_tests {

constexpr NodeIndex alpha = NodeIndex::a;
constexpr NodeIndex beta = NodeIndex::b;
constexpr Ns second = 1000 * ms;

struct SyncedPair : ReplicatedPair {
    explicit SyncedPair(ReplicationSpec const& replication = {}, bool acknowledges_early = false, bool with_reader = false)
        : ReplicatedPair(replicated_config(replication, acknowledges_early, with_reader)) {
        start();
        EXPECT_TRUE(becomes_synced());
        run(2 * second);
        EXPECT_TRUE(is_primary(alpha));
        EXPECT_GT(service.acknowledged.length, 0U);
    }
    bool becomes_synced() {
        return run_until([this] { return is_in_sync(); });
    }
    bool becomes_primary(NodeIndex node, Ns limit = 30 * second) {
        return run_until([this, node] { return is_primary(node); }, limit);
    }
    bool acknowledges_within(Ns limit) {
        std::size_t const before = service.acknowledged.length;
        return run_until([&] { return service.acknowledged.length > before; }, limit);
    }
    // Alpha continues without beta, acknowledges writes, and is then lost.
    void lose_both_with_beta_outdated() {
        cluster.power_cut(beta);
        run(5 * second);
        cluster.power_cut(alpha);
    }
};

}  // namespace clusterd::sim::replicated_tests
