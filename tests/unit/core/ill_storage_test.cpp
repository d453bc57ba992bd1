// A node whose storage fails, fills or hangs, in the simulator.
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/simulation/copied_files.hpp"
#include "tests/unit/core/synced_pair.hpp"

#include <gtest/gtest.h>

#include <cstdlib>

namespace clusterd::sim::replicated_tests {
namespace {

struct WatchedPair : ReplicatedPair {
    explicit WatchedPair(OtherData data = OtherData::none, ReplicationSpec const& replication = {})
        : ReplicatedPair(with_other_data(replicated_config(replication, false), data)) {
        start();
        for (NodeIndex const node : {alpha, beta}) cluster.set_storage(node, StorageFault::none);
        EXPECT_TRUE(run_until([this] { return is_in_sync() && serves(alpha); }));
        run(5 * second);
    }
    bool serves(NodeIndex node) { return cluster.active(node, "db-ip") && is_primary(node); }
    bool comes_to_serve(NodeIndex node, Ns limit) {
        return run_until([&] { return serves(node); }, limit);
    }
    bool is_usable(NodeIndex node) { return possible_now(cluster.spec().groups[0], *cluster.machine(node).node->decision(), node); }
    // Replication ends before the watch has seen the fault.
    void fall_ill(NodeIndex node, StorageFault fault) {
        cluster.set_storage(node, fault);
        service.cut_until = never;
    }
    void recover(NodeIndex node) {
        cluster.set_storage(node, StorageFault::none);
        service.cut_until = 0;
    }
};

// One node leads, so the way there and back covers an ill leader and an ill follower.
TEST(IllStorage, TheStandbyTakesOver) {
    for (OtherData const data : {OtherData::none, OtherData::copied}) {
        for (StorageFault const fault : {StorageFault::failed, StorageFault::full}) {
            WatchedPair pair(data);
            for (NodeIndex const owner : {alpha, beta}) {
                pair.fall_ill(owner, fault);
                ASSERT_TRUE(pair.comes_to_serve(other(owner), 20 * second));
                pair.recover(owner);
                ASSERT_TRUE(pair.run_until([&] { return pair.is_usable(owner); }, 60 * second));
                pair.run(5 * second);
            }
        }
    }
}

TEST(IllStorage, ARestartInPlaceDoesNotOutdateTheStandby) {
    WatchedPair pair;
    pair.fall_ill(alpha, StorageFault::failed);
    pair.service.crash_server(alpha, false);
    EXPECT_TRUE(pair.comes_to_serve(beta, 20 * second));
}

TEST(IllStorage, AMoveFromWorkingStorageStillNeedsItsLastCopy) {
    WatchedPair pair(OtherData::copied);
    CopiedFiles& files = *pair.cluster.copied.at("files");
    ASSERT_TRUE(pair.run_until([&] { return !files.has_every_write(beta); }));
    files.cut_until = never;
    EXPECT_EQ(pair.order(alpha, Verb::move, "db"), Outcome::failed);
    EXPECT_FALSE(pair.is_usable(beta));
    EXPECT_TRUE(pair.comes_to_serve(alpha, 20 * second));
}

TEST(IllStorage, AHangMovesTheGroupOnlyAfterTheTimeout) {
    for (ReplicationMode const mode : {ReplicationMode::sync, ReplicationMode::async}) {
        WatchedPair pair(OtherData::copied, {.mode = mode});
        pair.fall_ill(alpha, StorageFault::stalled);
        EXPECT_FALSE(pair.comes_to_serve(beta, 58 * second));
        EXPECT_TRUE(pair.comes_to_serve(beta, 20 * second));
    }
}

TEST(IllStorage, AProcessThatCannotBeKilledIsWaitedForDuringAFreeze) {
    WatchedPair pair;
    pair.fall_ill(alpha, StorageFault::stalled);
    pair.run(2 * second);
    pair.cluster.resource_sticks(alpha, "db-ip", pair.cluster.now + 200 * second);
    EXPECT_FALSE(pair.run_until([&] { return !pair.cluster.permitted(alpha); }, 55 * second));
    EXPECT_TRUE(pair.comes_to_serve(beta, 30 * second));
}

TEST(IllStorage, AStopThatNeverEndsCostsThePermit) {
    WatchedPair pair;
    pair.fall_ill(alpha, StorageFault::stalled);
    pair.service.behaviour.call = {1000 * second, 1001 * second};
    EXPECT_TRUE(pair.run_until([&] { return !pair.cluster.permitted(alpha); }, 80 * second));
}

TEST(IllStorage, TheStateDirectoryMayBeOnTheSameDisk) {
    for (NodeIndex const ill : {alpha, beta}) {
        WatchedPair pair;
        pair.fall_ill(ill, StorageFault::failed);
        pair.cluster.conditions.store[at(ill)].failing = true;
        pair.run(second);
        std::size_t const before = pair.service.acknowledged.length;
        EXPECT_TRUE(pair.run_until([&] { return pair.serves(other(ill)) && pair.service.acknowledged.length > before; }));
    }
}

TEST(IllStorage, AnIllStandbyIsMarkedAndGetsNoGroup) {
    WatchedPair pair;
    pair.cluster.set_storage(beta, StorageFault::stalled);
    pair.cluster.set_storage(alpha, StorageFault::failed);
    EXPECT_FALSE(pair.run_until([&] { return !pair.serves(alpha); }));
    pair.cluster.set_storage(alpha, StorageFault::none);
    pair.service.cut_until = never;
    EXPECT_TRUE(pair.run_until([&] { return !pair.is_usable(beta); }, second));
}

TEST(IllStorage, AStandbyThatWasOutdatedStaysSo) {
    WatchedPair pair;
    pair.service.cut_until = never;
    pair.run(5 * second);
    pair.fall_ill(alpha, StorageFault::failed);
    EXPECT_FALSE(pair.comes_to_serve(beta, 90 * second));
}

TEST(IllStorage, AFullOwnerDoesNotWaitForAPausedStandby) {
    WatchedPair pair;
    ASSERT_EQ(pair.order(alpha, Verb::pause, "beta"), Outcome::done);
    pair.fall_ill(alpha, StorageFault::full);
    EXPECT_TRUE(pair.run_until([&] { return !pair.is_usable(beta); }, 2 * second));
}

TEST(IllStorage, RandomFaults) {
    char const* const seeds = std::getenv("CLUSTERD_SIM_SEEDS");  // NOLINT(concurrency-mt-unsafe)
    for (std::uint64_t index = 0; index < (seeds != nullptr ? std::stoull(seeds) : 24); ++index) {
        std::uint64_t const seed = first_seed_with_ill_storage + index;
        ASSERT_EQ(run_replicated_seed(seed, BrokenPromise::none, static_cast<OtherData>(index % 4)), "") << "seed " << seed;
    }
}

}  // namespace
}  // namespace clusterd::sim::replicated_tests
