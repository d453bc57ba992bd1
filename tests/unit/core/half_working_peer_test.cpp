// A peer or a link that half works, in the simulator.
#include "tests/unit/core/synced_pair.hpp"

#include <gtest/gtest.h>

namespace clusterd::sim::replicated_tests {
namespace {

ConfigPtr checked_database(ReplicationMode mode, Duration permit) {
    auto config = std::make_shared<Config>(*replicated_config({.mode = mode}, false));
    config->spec.timing.permit = permit;
    config->spec.groups[0].resources[1].health.emplace_back().type = "tcp";
    return config;
}

struct BurdenedPair : ReplicatedPair {
    explicit BurdenedPair(NodeIndex node, ReplicationMode mode = ReplicationMode::sync, Duration permit = std::chrono::seconds(1))
        : ReplicatedPair(checked_database(mode, permit)), owner(node) {
        start();
        for (NodeIndex const each : {alpha, beta}) cluster.set_storage(each, StorageFault::none);
        EXPECT_TRUE(heals());
        EXPECT_EQ(order(alpha, Verb::move, "db", cluster.spec().nodes[at(owner)].name), Outcome::done);
        EXPECT_TRUE(heals());
        run(10 * second);
    }
    bool heals() {
        return run_until([this] { return is_in_sync(); }, 120 * second);
    }
    bool keeps_running(Ns time) {
        return !run_until([this] { return !cluster.active(owner, "db-ip") || !is_primary(owner); }, time, ms);
    }
    bool acknowledges() {
        std::size_t const before = service.acknowledged.length;
        return keeps_running(second) && service.acknowledged.length > before;
    }
    // Each stall is shorter than the permit.
    StandbyPace pace_after_stalls(int count) {
        for (int stall = 0; stall < count; ++stall) {
            service.slow_until = cluster.now + 850 * ms;
            run(950 * ms);
        }
        return cluster.machine(owner).node->pace_of_replica("store");
    }

    NodeIndex owner;
};

// One node leads, so the two owners are a leader and a follower.
TEST(HalfWorkingPeer, TheOwnerCommitsItsMarkWithTheThirdVote) {
    for (NodeIndex const owner : {alpha, beta}) {
        for (int fault = 0; fault < 4; ++fault) {
            SCOPED_TRACE(std::string(name_of(owner)) + ", fault " + std::to_string(fault));
            BurdenedPair pair(owner);
            Conditions& conditions = pair.cluster.conditions;
            Conditions const healthy = conditions;
            conditions.only_heartbeats = fault == 0;
            conditions.only_small = fault == 1;
            conditions.store[at(other(owner))] = {.failing = fault == 2, .stalls = fault == 3 ? 60 * second : 0};
            pair.service.cut_until = never;
            ASSERT_TRUE(pair.keeps_running(4 * second));
            for (int each = 0; each < 60; ++each) ASSERT_TRUE(pair.acknowledges()) << each;
            conditions = healthy;
            pair.service.cut_until = 0;
            EXPECT_TRUE(pair.heals());
        }
    }
}

TEST(HalfWorkingPeer, AnOwnerThatCannotStoreStaysJoined) {
    for (NodeIndex const owner : {alpha, beta}) {
        BurdenedPair pair(owner);
        pair.cluster.conditions.store[at(owner)].stalls = 10 * second;
        pair.service.cut_until = never;
        EXPECT_TRUE(pair.keeps_running(9 * second));
    }
}

// The storage below the standby and the third vote stalls or fills. A request may hang for a permit before that counts as a fault.
TEST(HalfWorkingPeer, TheOwnerStaysJoinedWhileTheThirdVoteCannotStore) {
    for (int round = 0; round < 4; ++round) {
        NodeIndex const owner = round % 2 == 0 ? alpha : beta;
        BurdenedPair pair(owner, ReplicationMode::sync, std::chrono::seconds(8));
        pair.cluster.conditions.store[at(other(owner))].stalls = 60 * second;
        pair.cluster.disk_hangs(owner, round < 2);
        pair.cluster.disk.full = round >= 2;
        pair.service.cut_until = never;
        auto const has_left = [&pair, owner] { return pair.cluster.machine(owner).resume.role != Role::joined; };
        ASSERT_FALSE(pair.run_until(has_left, 20 * second, ms)) << round;
        pair.cluster.disk_hangs(owner, false);
        pair.cluster.disk.full = false;
        ASSERT_TRUE(pair.keeps_running(4 * second)) << round;
        EXPECT_TRUE(pair.acknowledges()) << round;
    }
}

TEST(SlowReplica, IsGivenUpUnlessTheModeIsStrict) {
    EXPECT_EQ(BurdenedPair(alpha, ReplicationMode::strict).pace_after_stalls(30), StandbyPace::slow);
    BurdenedPair pair(alpha);
    for (int round = 0; round < 5; ++round) {
        EXPECT_EQ(pair.pace_after_stalls(30), StandbyPace::given_up);
        EXPECT_FALSE(pair.is_current(beta, alpha));
    }
    EXPECT_TRUE(pair.heals());
}

TEST(SlowReplica, IsNotBlamedForALoadOnBothNodes) {
    BurdenedPair pair(alpha);
    pair.cluster.storage_latency = 400 * ms;
    EXPECT_EQ(pair.pace_after_stalls(60), StandbyPace::normal);
    EXPECT_TRUE(pair.is_current(beta, alpha));
}

TEST(SlowReplica, ChecksDoNotBlameTheApplicationWhileCommitsWait) {
    BurdenedPair pair(alpha, ReplicationMode::strict);
    pair.service.slow_until = pair.cluster.now + 120 * second;
    pair.run(second);
    pair.cluster.conditions.healthy[at(alpha)] = false;
    EXPECT_TRUE(pair.keeps_running(119 * second));
    EXPECT_FALSE(pair.keeps_running(120 * second));
}

}  // namespace
}  // namespace clusterd::sim::replicated_tests
