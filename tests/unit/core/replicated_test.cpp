// Replicated resources in the simulator: what an administrator is promised, and random faults.
#include "clusterd/core/placement/copy_rules.hpp"
#include "tests/unit/core/synced_pair.hpp"

#include <gtest/gtest.h>

#include <cstdlib>

namespace clusterd::sim::replicated_tests {
namespace {

TEST(Replicated, FailsOverJustAfterThePermitAndRejoinsTheOldPrimary) {
    SyncedPair pair;
    pair.cluster.power_cut(alpha);
    EXPECT_TRUE(pair.becomes_primary(beta, 1100 * ms));
    EXPECT_TRUE(pair.acknowledges_within(second));
    pair.cluster.power_on(alpha);
    EXPECT_TRUE(pair.becomes_synced());
    EXPECT_TRUE(pair.is_primary(beta));
}

TEST(Replicated, CommitsContinueWithoutTheReplicaExceptInStrictMode) {
    for (ReplicationMode const mode : {ReplicationMode::sync, ReplicationMode::strict}) {
        SyncedPair pair({.mode = mode});
        pair.cluster.power_cut(beta);
        pair.run(2 * second);
        EXPECT_EQ(pair.acknowledges_within(5 * second), mode == ReplicationMode::sync);
        EXPECT_EQ(pair.is_current(beta, alpha), mode == ReplicationMode::strict);
        pair.cluster.power_on(beta);
        EXPECT_TRUE(pair.acknowledges_within(10 * second));
    }
}

TEST(Replicated, AnOutdatedReplicaWaitsForTheOperatorAndTheNewerCopyIsKept) {
    SyncedPair pair;
    pair.lose_both_with_beta_outdated();
    pair.cluster.power_on(beta);
    EXPECT_FALSE(pair.becomes_primary(beta));
    pair.cluster.force(beta);  // Alpha had the only vote.
    EXPECT_FALSE(pair.becomes_primary(beta));
    pair.service.accept_loss();
    EXPECT_EQ(pair.order(beta, Verb::accept_loss, "store", "beta"), Outcome::done);
    EXPECT_TRUE(pair.becomes_primary(beta));

    LogPrefix const only_copy = LogPrefix::of(pair.server(alpha).log, pair.server(alpha).log.size());
    pair.cluster.power_on(alpha);
    EXPECT_FALSE(pair.becomes_synced());
    EXPECT_TRUE(only_copy.is_in(pair.server(alpha).log));
    EXPECT_EQ(pair.order(alpha, Verb::discard, "store", "alpha"), Outcome::done);
    EXPECT_TRUE(pair.becomes_synced());
}

TEST(Replicated, NoLossIsAcceptedWhileACurrentCopyIsThere) {
    SyncedPair pair;
    EXPECT_EQ(pair.order(alpha, Verb::accept_loss, "store", "alpha"), Outcome::refused);
    pair.service.cut_until = never;
    pair.run(3 * second);
    EXPECT_EQ(pair.order(beta, Verb::accept_loss, "store", "beta"), Outcome::refused);
    EXPECT_EQ(pair.order(beta, Verb::discard, "store", "beta"), Outcome::refused);
    EXPECT_EQ(pair.order(beta, Verb::move, "db"), Outcome::refused);
}

TEST(Replicated, ForcedQuorumTrustsNoCopy) {
    SyncedPair pair;
    pair.lose_both_with_beta_outdated();
    pair.cluster.disk_fails(beta, true);
    pair.cluster.power_on(beta);
    pair.run(5 * second);
    pair.cluster.force(beta);
    EXPECT_FALSE(pair.becomes_primary(beta));
    pair.service.accept_loss();
    EXPECT_EQ(pair.order(beta, Verb::accept_loss, "store", "beta"), Outcome::done);
    EXPECT_TRUE(pair.becomes_primary(beta));
}

TEST(Replicated, AtTheFirstStartTheCopyWithDataWins) {
    ReplicatedPair pair(replicated_config({}, false));
    pair.server(beta).log = {{1, 0}};
    pair.service.acknowledged = LogPrefix::of(pair.server(beta).log, 1);
    pair.cluster.power_on(alpha);
    pair.run(20 * second);
    EXPECT_FALSE(pair.is_primary(alpha));
    pair.cluster.power_on(beta);
    EXPECT_TRUE(pair.run_until([&] { return pair.is_in_sync(); }));
    EXPECT_TRUE(pair.is_primary(beta));
}

TEST(Replicated, WithDataOnBothNodesTheOperatorChooses) {
    ReplicatedPair pair(replicated_config({.accepts_loss = true}, false));
    pair.server(alpha).log = {{1000001, 0}};
    pair.server(beta).log = {{1000002, 0}};
    pair.start();
    pair.run(20 * second);
    EXPECT_FALSE(pair.is_primary(alpha) || pair.is_primary(beta));
    EXPECT_EQ(pair.order(alpha, Verb::online, "db"), Outcome::failed);
    EXPECT_EQ(pair.order(alpha, Verb::accept_loss, "store", "beta"), Outcome::done);
    pair.run(20 * second);
    EXPECT_TRUE(pair.is_primary(beta));
    EXPECT_EQ(pair.server(alpha).log.at(0).number, 1000001U);
}

TEST(Replicated, ACrashedPrimaryIsPromotedInPlaceOnlyIfItKeptItsData) {
    SyncedPair pair;
    pair.service.crash_server(alpha, false);
    EXPECT_TRUE(pair.becomes_primary(alpha, second));
    pair.run(second);
    EXPECT_TRUE(pair.becomes_synced());
    pair.service.crash_server(alpha, true);
    EXPECT_TRUE(pair.becomes_primary(beta, second));
}

TEST(Replicated, AnAsynchronousMoveLosesNothingOrIsUndone) {
    SyncedPair pair({.mode = ReplicationMode::async});
    EXPECT_EQ(pair.order(alpha, Verb::move, "db"), Outcome::done);
    EXPECT_TRUE(pair.becomes_synced());
    pair.service.slow_until = never;
    pair.run(400 * ms);
    EXPECT_EQ(pair.order(alpha, Verb::move, "db"), Outcome::failed);
    EXPECT_TRUE(pair.becomes_primary(beta));
}

TEST(Replicated, AnAsynchronousPrimaryThatCannotMarkItsReplicaStopsAtMaxLoss) {
    SyncedPair pair({.mode = ReplicationMode::async});
    pair.cluster.conditions.store[at(alpha)].failing = true;
    pair.service.slow_until = never;
    pair.run(4 * second);
    pair.cluster.power_cut(alpha);
    EXPECT_TRUE(pair.becomes_primary(beta));
}

TEST(Replicated, AutomaticLossPrefersTheLastPrimaryButNeverAnEmptyCopy) {
    for (bool const primary_is_empty : {false, true}) {
        SyncedPair pair({.accepts_loss = true}, true);
        std::vector<LoggedWrite> const saved = pair.server(beta).log;
        for (NodeIndex const node : {alpha, beta}) pair.cluster.power_cut(node);
        pair.server(beta).log = saved;
        pair.server(alpha).log.assign(saved.begin(), primary_is_empty ? saved.begin() : saved.begin() + 1);
        pair.start();
        EXPECT_TRUE(pair.becomes_primary(primary_is_empty ? beta : alpha));
        EXPECT_TRUE(pair.becomes_synced());
    }
}

TEST(Replicated, OnlineWaitsUntilACopyIsChosenAutomatically) {
    SyncedPair pair({.accepts_loss = true}, true);
    EXPECT_EQ(pair.order(alpha, Verb::offline, "db"), Outcome::done);
    pair.run(5 * second);
    for (NodeIndex const node : {alpha, beta}) pair.server(node).id = 0;
    pair.run(5 * second);
    EXPECT_EQ(pair.order(alpha, Verb::online, "db"), Outcome::done);
    EXPECT_TRUE(pair.becomes_synced());
}

TEST(Replicated, AutomaticLossKeepsAnAbsentCopyOnlyIfThatCopyWasCurrent) {
    for (bool const replica_survives : {true, false}) {
        SyncedPair pair({.accepts_loss = true}, true);
        pair.service.behaviour.id_survives_crash = replica_survives;
        std::vector<LoggedWrite> const saved = pair.server(alpha).log;
        for (NodeIndex const node : {alpha, beta}) pair.cluster.power_cut(node);
        pair.server(alpha).id = 0;
        pair.server(alpha).log = {saved.front()};
        pair.server(beta).log = saved;
        pair.cluster.power_on(alpha);
        EXPECT_TRUE(pair.becomes_primary(alpha));
        pair.cluster.power_on(beta);
        EXPECT_EQ(pair.becomes_synced(), !replica_survives);
        EXPECT_EQ(LogPrefix::of(saved, saved.size()).is_in(pair.server(beta).log), replica_survives);
    }
}

TEST(Replicated, AServerThatNeverFinishesStartingFailsOver) {
    SyncedPair pair;
    pair.service.behaviour.start = {3600 * second, 3600 * second};
    pair.service.crash_server(alpha, false);
    EXPECT_FALSE(pair.becomes_primary(beta, 55 * second));
    EXPECT_TRUE(pair.becomes_primary(beta));
}

TEST(Replicated, AReplicaReconnectsInMaintenanceMode) {
    SyncedPair pair({.mode = ReplicationMode::strict});
    EXPECT_EQ(pair.order(alpha, Verb::maintenance, "db"), Outcome::done);
    pair.server(beta).following = false;
    pair.run(second);
    EXPECT_TRUE(pair.acknowledges_within(5 * second));
}

TEST(Replicated, RemovingTheResourceStopsBothServersAndARollbackBringsItBack) {
    SyncedPair pair;
    auto without = std::make_shared<Config>(*pair.cluster.setup.config);
    without->hash[0] = 2;
    without->xml = "<cluster without/>";
    without->spec.groups[0].resources.erase(without->spec.groups[0].resources.begin());
    without->spec.groups[0].resources[0].depends = {};
    pair.cluster.command(alpha, {.id = "remove", .verb = Verb::apply, .config = without, .confirm_ms = 10'000});
    ASSERT_TRUE(pair.run_until([&] { return pair.cluster.machine(alpha).node->decision()->config == without; }));
    for (NodeIndex const node : {alpha, beta}) EXPECT_EQ(pair.server(node).role, CopyRole::stopped);
    EXPECT_TRUE(pair.becomes_primary(alpha));
}

TEST(Replicated, AReplicaSurvivesALossOfQuorum) {
    SyncedPair pair({}, true);
    for (NodeIndex const node : {alpha, beta}) {
        pair.cluster.disk_fails(node, true);
        pair.cluster.cut(node, true);
    }
    pair.run(5 * second);
    EXPECT_FALSE(pair.is_primary(alpha));
    for (NodeIndex const node : {alpha, beta}) pair.cluster.cut(node, false);
    EXPECT_TRUE(pair.becomes_primary(beta));
}

TEST(Replicated, OfflineStopsBothServersAndKeepsBothCurrent) {
    SyncedPair pair({}, true);
    EXPECT_EQ(pair.order(alpha, Verb::offline, "db"), Outcome::done);
    pair.run(2 * second);
    for (NodeIndex const node : {alpha, beta}) {
        EXPECT_EQ(pair.server(node).role, CopyRole::stopped);
        EXPECT_TRUE(pair.is_current(node, alpha));
    }
    EXPECT_EQ(pair.order(alpha, Verb::move, "db"), Outcome::done);
    EXPECT_EQ(pair.order(alpha, Verb::online, "db"), Outcome::done);
    EXPECT_TRUE(pair.is_primary(beta));
}

TEST(Replicated, AReadAddressFollowsTheReplicaAndFallsBackToThePrimary) {
    SyncedPair pair({}, false, true);
    auto const arrives_on = [&](NodeIndex node) { return pair.run_until([&] { return pair.cluster.active(node, "read-ip"); }); };
    EXPECT_TRUE(arrives_on(beta));
    EXPECT_EQ(pair.order(alpha, Verb::move, "reader"), Outcome::refused);
    pair.service.cut_until = never;
    EXPECT_TRUE(arrives_on(alpha));
    pair.service.cut_until = 0;
    EXPECT_TRUE(arrives_on(beta));
    pair.run(second);
    std::uint64_t const moves = pair.cluster.memory.probes["failover recorded"];
    EXPECT_EQ(pair.order(alpha, Verb::move, "db"), Outcome::done);
    EXPECT_TRUE(arrives_on(alpha));
    pair.run(5 * second);
    EXPECT_EQ(pair.cluster.memory.probes["failover recorded"] - moves, 2U) << "each group moves once";
}

TEST(Replicated, AGroupIsHandedOverOnlyAfterTheDemotionHoweverLongThatTakes) {
    SyncedPair pair;
    pair.service.behaviour.call = {20 * second, 20 * second};
    pair.give(alpha, Verb::move, "db");
    pair.run(second);
    pair.service.behaviour.call = {ms, ms};
    EXPECT_FALSE(pair.becomes_primary(beta, 18 * second));
    EXPECT_TRUE(pair.becomes_primary(beta));
}

TEST(Replicated, AReplicaStopsFollowingBeforeItIsPromoted) {
    SyncedPair pair({}, false, true);  // Beta runs the read address, so it keeps its permit and has no other reason to stop.
    pair.cluster.power_cut(alpha);
    ASSERT_TRUE(pair.becomes_primary(beta));
    EXPECT_FALSE(pair.server(beta).following);
}

TEST(Replicated, AFailedChangeOfWaitingGivesNoTarget) {
    SyncedPair pair;
    pair.service.cut_until = pair.cluster.now + 2 * second;
    pair.run(second);
    pair.service.behaviour.call_fails = 1;
    EXPECT_FALSE(pair.run_until([&] { return pair.is_current(beta, alpha); }));
    pair.service.behaviour.call_fails = 0;
    EXPECT_TRUE(pair.becomes_synced());
}

// Beta has stored the decision that makes it current, but alpha does not know that yet when the replica disconnects.
TEST(Replicated, CommitsKeepWaitingWhileAMarkMayBeWithdrawn) {
    SyncedPair pair;
    pair.service.cut_until = pair.cluster.now + 2 * second;
    pair.run(second);
    pair.cluster.conditions.store[at(beta)].stalls = 600 * ms;
    ASSERT_TRUE(pair.run_until([&] { return !pair.cluster.machine(beta).persists.empty(); }));
    pair.cluster.conditions.store[at(beta)].stalls = 0;
    pair.service.cut_until = never;
    pair.run(500 * ms);
    pair.cluster.power_cut(alpha);
    EXPECT_TRUE(pair.becomes_primary(beta));
}

// Alpha owns the group and has reported a target. The report may be of any age.
class ReplicaTarget : public testing::Test {
protected:
    ReplicaTarget() {
        decision.id = {1, 1};
        decision.groups["db"] = {};
        decision.copies["store"].ids = {10, 0};
        decision.old_copies["store"] = {beta, 1, "mark"};
        reports[0].under = reports[1].under = decision.id;
        primary.state = {.role = CopyRole::primary, .id = 10};
        primary.target = SyncTarget{"mark", 20, {"history", 100}};
        replica.state = {.role = CopyRole::replica, .id = 20, .position = {"history", 100}};
    }
    bool replica_becomes_current() { return planned_record().is_current(beta); }
    CopyRecord planned_record() {
        PlanView view{config->spec};
        view.reports = {reports.data(), &reports[1]};
        view.joined = joined;
        view.may_take_over = !joined;
        std::vector<PlannedEvent> events;
        GroupSpec const& group = config->spec.groups[0];
        return plan_copies(view, decision, group, group.resources[0], events).record.value();
    }

    ConfigPtr config = replicated_config({}, false);
    bool joined = true;
    Decision decision;
    std::array<Report, 2> reports;
    CopyReport& primary = reports[0].copies["store"];
    CopyReport& replica = reports[1].copies["store"];
};

TEST_F(ReplicaTarget, CountsOnlyWhenItIsReached) {
    EXPECT_TRUE(replica_becomes_current());
    replica.state.position.offset = 99;
    EXPECT_FALSE(replica_becomes_current());
}

TEST_F(ReplicaTarget, AShortReplicaKeepsTheGroupWhileThePeerLacksItsFiles) {
    config = with_other_data(config, OtherData::copied);
    decision.copies["store"].ids = {10, 20};
    decision.old_copies = {{"files", {beta, 1, "mark"}}};
    primary = {.state = {.role = CopyRole::replica, .id = 10}, .falls_short = true};
    EXPECT_TRUE(planned_record().is_current(alpha));
    decision.old_copies.clear();
    EXPECT_FALSE(planned_record().is_current(alpha));
}

TEST_F(ReplicaTarget, NoLossIsAcceptedAutomaticallyOnANodeThatLacksTheFiles) {
    config = with_other_data(replicated_config({.accepts_loss = true}, false), OtherData::copied);
    joined = false;
    primary = {.state = {.role = CopyRole::replica, .id = 11, .has_data = true}};
    EXPECT_TRUE(planned_record().is_current(alpha));
    decision.old_copies["files"] = {alpha, 1, "mark"};
    EXPECT_FALSE(planned_record().is_current(alpha));
}

TEST_F(ReplicaTarget, ACopyWhoseServerCannotStartIsKeptAtTheFirstStart) {
    decision.copies.clear();
    decision.old_copies.clear();
    primary = {.state = {.role = CopyRole::replica, .id = 10}};
    replica.state = {.role = CopyRole::stopped, .cannot_start = true};
    EXPECT_EQ(planned_record().kept, beta);
}

TEST_F(ReplicaTarget, DoesNotCountForACopyThatIsKeptOrGivenUp) {
    replica.state.has_data = true;
    CopyRecord& record = decision.copies["store"];
    record.kept = beta;
    EXPECT_FALSE(replica_becomes_current());
    record.kept.reset();
    CopyOrders orders;
    orders.replace[at(beta)] = {"order", 20};
    orders.write(record.properties);
    EXPECT_FALSE(replica_becomes_current());
}

TEST_F(ReplicaTarget, AnEmptyCopyDoesNotReplaceOneThatCannotStart) {
    config = replicated_config({.accepts_loss = true}, false);
    primary = {.state = {.role = CopyRole::replica, .id = 11}};
    replica.state = {.role = CopyRole::stopped, .cannot_start = true};
    EXPECT_EQ(planned_record().kept, beta);
}

TEST_F(ReplicaTarget, ALastPrimaryWhoseDiskIsNotMountedIsKept) {
    config = replicated_config({.accepts_loss = true}, false);
    primary = {.state = {.role = CopyRole::stopped, .cannot_start = true}};
    replica.state.has_data = true;
    EXPECT_EQ(planned_record().kept, alpha);
}

TEST_F(ReplicaTarget, AnOrderWithoutAnIdEndsWithThePrimary) {
    primary = {.state = {.role = CopyRole::stopped, .id = 10}};
    replica.state = {.role = CopyRole::stopped, .has_data = true, .foreign = true};
    CopyOrders orders;
    orders.replace[at(beta)] = {"order", 0};
    orders.write(decision.copies["store"].properties);
    EXPECT_EQ(planned_record().kept, beta);
}

TEST_F(ReplicaTarget, CountsOnlyUnderItsOwnMark) {
    decision.old_copies["store"].mark = "later mark";
    EXPECT_FALSE(replica_becomes_current());
}

TEST_F(ReplicaTarget, CountsOnlyForTheReplicaThatItNames) {
    replica.state.id = 21;
    EXPECT_FALSE(replica_becomes_current());
}

TEST_F(ReplicaTarget, CountsOnlyInThePrimarysHistory) {
    replica.state.position = {"earlier history", 500};
    EXPECT_FALSE(replica_becomes_current());
}

// The next tests show that the invariant depends on each promise of a server, and that the simulator notices a broken one.

bool some_seed_loses_a_write(BrokenPromise broken, std::uint64_t first = 1) {
    for (std::uint64_t seed = first; seed < first + 2000; ++seed)
        if (run_replicated_seed(seed, broken).find("lacks an acknowledged write") != std::string::npos) return true;
    return false;
}

TEST(ServerPromise, AServerStartsReadOnly) {
    EXPECT_TRUE(some_seed_loses_a_write(BrokenPromise::starts_writable));
}

TEST(ServerPromise, AServerStartsFollowingNobody) {
    EXPECT_TRUE(some_seed_loses_a_write(BrokenPromise::starts_following, 313));  // Such seeds are rare, and this is one.
}

// A rebuild begins while the decision that makes the replica current is being stored.
void rebuild_beside_a_commit(BrokenPromise broken) {
    SyncedPair pair;
    pair.service.behaviour.broken = broken;
    pair.service.cut_until = pair.cluster.now + 2 * second;
    pair.run(second);
    pair.cluster.conditions.store[at(beta)].stalls = 600 * ms;
    ASSERT_TRUE(pair.run_until([&] { return !pair.cluster.machine(beta).persists.empty(); }));
    pair.cluster.conditions.store[at(beta)].stalls = 0;
    pair.server(beta).needs_rebuild = true;
    ASSERT_TRUE(pair.run_until([&] { return pair.server(beta).role == CopyRole::rebuilding; }));
    pair.cluster.power_cut(alpha);
    pair.run(10 * second);
}

TEST(ServerPromise, TheIdIsDroppedBeforeARebuild) {
    EXPECT_NO_THROW(rebuild_beside_a_commit(BrokenPromise::none));
    EXPECT_THROW(rebuild_beside_a_commit(BrokenPromise::keeps_id_in_rebuild), Violation);
}

// An agent host dies while its order to stop waiting is on its way, and the order arrives when the replica is current again.
void deliver_an_old_order(BrokenPromise broken) {
    SyncedPair pair;
    pair.service.behaviour.broken = broken;
    pair.service.behaviour.setting = {10 * second, 10 * second};
    pair.service.cut_until = pair.cluster.now + second;
    pair.run(second);
    pair.service.behaviour.setting = {ms, ms};
    pair.service.crash_host(alpha);
    ASSERT_TRUE(pair.becomes_synced());
    pair.run(10 * second);
    pair.service.slow_until = never;
    pair.run(500 * ms);
    pair.cluster.power_cut(alpha);
    pair.run(5 * second);
}

TEST(ServerPromise, ANewAgentHostEndsItsPredecessorsOrders) {
    EXPECT_NO_THROW(deliver_an_old_order(BrokenPromise::none));
    EXPECT_THROW(deliver_an_old_order(BrokenPromise::leaves_old_orders), Violation);
}

std::uint64_t number_from_environment(char const* name, std::uint64_t otherwise) {
    char const* const text = std::getenv(name);  // NOLINT(concurrency-mt-unsafe)
    return text != nullptr ? std::strtoull(text, nullptr, 10) : otherwise;
}

TEST(Replicated, RandomFaultsLoseNoAcknowledgedWrite) {
    std::uint64_t const first = number_from_environment("CLUSTERD_SIM_FROM", 1);
    std::uint64_t const count = number_from_environment("CLUSTERD_SIM_SEEDS", 100);
    for (std::uint64_t seed = first; seed < first + count; ++seed) {
        std::string const problem = run_replicated_seed(seed);
        EXPECT_TRUE(problem.empty()) << problem << " (seed " << seed << ")";
    }
}

}  // namespace
}  // namespace clusterd::sim::replicated_tests
