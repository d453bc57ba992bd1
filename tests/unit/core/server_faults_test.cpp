// A database's server that has damaged files, cannot save, cannot start or recovers slowly, in the simulator.
#include "clusterd/core/copies/copy_control.hpp"
#include "clusterd/core/model/copy_faults.hpp"
#include "tests/unit/core/synced_pair.hpp"

#include <gtest/gtest.h>

namespace clusterd::sim::replicated_tests {
namespace {

struct FaultyPair : ReplicatedPair {
    explicit FaultyPair(ReplicationMode mode = ReplicationMode::sync) : ReplicatedPair(replicated_config({.mode = mode}, false)) {
        start();
        EXPECT_TRUE(run_until([this] { return is_in_sync() && is_primary(alpha); }));
        run(2 * second);
    }
    void damage_alpha() { server(alpha).attributes = {{copy_damage_key, "invalid page"}, {damaged_part_key, "orders"}}; }
    void read_on_beta(char const* part) { server(beta).attributes[sound_part_key] = part; }
    bool moves_to(NodeIndex node, Ns limit = 20 * second) {
        return run_until([&] { return is_primary(node); }, limit);
    }
    bool is_kept(NodeIndex node) { return cluster.machine(beta).node->decision()->copies.at("store").kept == node; }
};

TEST(ServerFaults, ASoundReplicaServesAndTheDamagedCopyIsPreserved) {
    for (ReplicationMode const mode : {ReplicationMode::sync, ReplicationMode::async}) {
        FaultyPair pair(mode);
        pair.damage_alpha();
        pair.read_on_beta("orders");
        ASSERT_TRUE(pair.moves_to(beta));
        pair.server(alpha).attributes.clear();
        pair.run(30 * second);
        EXPECT_TRUE(pair.is_kept(alpha) && !pair.is_current(alpha, beta));
        EXPECT_EQ(pair.order(beta, Verb::discard, "store", "alpha"), Outcome::done);
        ASSERT_TRUE(pair.run_until([&] { return pair.is_in_sync(); }));
        EXPECT_EQ(pair.order(beta, Verb::move, "db", "alpha"), Outcome::done);
        ASSERT_TRUE(pair.run_until([&] { return pair.is_in_sync(); }));
        pair.run(second);
        EXPECT_EQ(pair.order(beta, Verb::move, "db", "beta"), Outcome::done);
        EXPECT_TRUE(pair.run_until([&] { return pair.is_in_sync(); }));
    }
}

TEST(ServerFaults, DamageMovesNothingWithoutAReplicaThatHasReadThatPart) {
    FaultyPair pair;
    pair.damage_alpha();
    EXPECT_FALSE(pair.moves_to(beta));
    pair.read_on_beta("another");
    EXPECT_FALSE(pair.moves_to(beta));
    pair.read_on_beta("orders");
    pair.server(beta).attributes[copy_damage_key] = "another invalid page";
    EXPECT_FALSE(pair.moves_to(beta));
}

TEST(ServerFaults, StrictModeKeepsADamagedPrimary) {
    FaultyPair pair(ReplicationMode::strict);
    pair.damage_alpha();
    pair.read_on_beta("orders");
    EXPECT_FALSE(pair.moves_to(beta));
}

TEST(ServerFaults, TheLastCurrentCopyServesAndDoesNotOverwriteASoundOne) {
    FaultyPair pair;
    pair.service.cut_until = never;
    pair.run(10 * second);
    pair.damage_alpha();
    pair.read_on_beta("orders");
    EXPECT_FALSE(pair.moves_to(beta));
    EXPECT_TRUE(pair.is_primary(alpha) && pair.is_current(alpha, alpha));
    CopyId const sound = pair.server(beta).id;
    pair.server(beta).needs_rebuild = true;
    pair.run(30 * second);
    EXPECT_EQ(pair.server(beta).id, sound);
    EXPECT_EQ(pair.order(beta, Verb::rebuild, "store", "beta"), Outcome::done);
    EXPECT_TRUE(pair.run_until([&] { return pair.server(beta).id != sound; }));
}

TEST(ServerFaults, DamageIsRememberedAcrossAPowerCutButNotAfterARepair) {
    for (bool const is_repaired : {false, true}) {
        FaultyPair pair;
        pair.damage_alpha();
        pair.run(3 * second);
        if (is_repaired) pair.server(alpha).attributes.clear();
        pair.run(3 * second);
        pair.cluster.power_cut(alpha);
        ASSERT_TRUE(pair.moves_to(beta));
        EXPECT_EQ(pair.is_kept(alpha), !is_repaired);
    }
}

TEST(ServerFaults, ErrorsOfIllStorageAreNoDamage) {
    FaultyPair pair;
    pair.damage_alpha();
    pair.cluster.set_storage(alpha, StorageFault::failed);
    ASSERT_TRUE(pair.moves_to(beta));
    EXPECT_FALSE(pair.is_kept(alpha));
}

TEST(ServerFaults, APrimaryThatCannotSaveMovesOnlyToANodeThatCan) {
    FaultyPair pair;
    for (NodeIndex const node : {alpha, beta}) pair.server(node).attributes[save_failure_key] = "MISCONF";
    EXPECT_FALSE(pair.moves_to(beta));
    pair.server(beta).attributes.clear();
    ASSERT_TRUE(pair.moves_to(beta));
    EXPECT_FALSE(pair.moves_to(alpha, 120 * second));
    EXPECT_TRUE(pair.is_in_sync());
}

TEST(ServerFaults, AWrittenTimeLimitIsLeftToARecovery) {
    auto config = std::make_shared<Config>(*replicated_config({.mode = ReplicationMode::sync}, false));
    config->spec.groups[0].resources[0].written.start = true;
    ReplicatedPair pair(config);
    pair.start();
    ASSERT_TRUE(pair.run_until([&] { return pair.is_in_sync() && pair.is_primary(alpha); }));
    pair.service.behaviour.start = {100 * second, 100 * second};
    pair.service.crash_server(alpha, false);
    EXPECT_TRUE(pair.run_until([&] { return pair.is_primary(alpha); }, 102 * second));
}

TEST(ServerFaults, AnAsynchronousReplicaDoesNotEndARecovery) {
    for (ReplicationMode const mode : {ReplicationMode::sync, ReplicationMode::async}) {
        FaultyPair pair(mode);
        pair.service.behaviour.start = {200 * second, 200 * second};
        pair.server(alpha).attributes[copy_working_key] = "1";
        pair.service.crash_server(alpha, false);
        EXPECT_TRUE(
            pair.moves_to(mode == ReplicationMode::sync ? beta : alpha, (mode == ReplicationMode::sync ? 65 : 202) * second));
    }
}

TEST(CopySteps, AServerThatExitsBeforeTheFirstLookHasFailedToStart) {
    GroupSpec const group{};
    ResourceSpec const resource{};
    CopyControl control(group, resource, {});
    CopyState state;
    state.role = CopyRole::stopped;
    (void)control.observe({}, {"", {}, state});
    CopySituation situation{.now = {}, .resource = resource, .own = control.state()};
    situation.state = ResourceState::offline;
    situation.wanted = true;
    Effects out;
    std::uint64_t action = 1;
    control.advance(situation, {}, action, out);
    state.cannot_start = true;
    EXPECT_FALSE(control.observe({}, {"", {}, state}));
    EXPECT_TRUE(control.call_ended({}, {"", 1, true, ""}).value_or(CopyControl::Problem{}).prevents_start);
}

}  // namespace
}  // namespace clusterd::sim::replicated_tests
