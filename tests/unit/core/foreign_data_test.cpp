// Data that clusterd did not write, and `clusterctl copy use|rebuild|verify`, in the simulator.
#include "clusterd/core/model/copy_comparison.hpp"
#include "clusterd/core/model/copy_faults.hpp"
#include "clusterd/core/model/copy_proof.hpp"
#include "clusterd/core/placement/copy_commands.hpp"
#include "tests/unit/core/synced_pair.hpp"

namespace clusterd::sim::replicated_tests {
namespace {

LogPrefix whole_log(SimulatedServer const& server) {
    return LogPrefix::of(server.log, server.log.size());
}

void take_offline(SyncedPair& pair) {
    EXPECT_EQ(pair.order(alpha, Verb::offline, "db"), Outcome::done);
    pair.run(2 * second);
}

bool any_is_promoted(ReplicatedPair& pair) {
    return pair.run_until([&] { return pair.is_primary(alpha) || pair.is_primary(beta); });
}

TEST(ForeignData, ARestoredBackupIsNeitherOverwrittenNorPassedOver) {
    for (NodeIndex const node : {alpha, beta}) {
        SyncedPair pair;
        take_offline(pair);
        pair.service.restore(node);
        LogPrefix const backup = whole_log(pair.server(node));
        LogPrefix const newer = whole_log(pair.server(other(node)));
        EXPECT_EQ(pair.order(alpha, Verb::online, "db"), Outcome::failed);
        ASSERT_FALSE(any_is_promoted(pair));
        pair.service.accept_loss();
        EXPECT_EQ(pair.order(beta, Verb::use, "store", node == alpha ? "alpha" : "beta"), Outcome::done);
        EXPECT_TRUE(pair.becomes_primary(node));
        EXPECT_FALSE(pair.becomes_synced());
        EXPECT_TRUE(newer.is_in(pair.server(other(node)).log));
        EXPECT_EQ(pair.order(beta, Verb::discard, "store", node == alpha ? "beta" : "alpha"), Outcome::done);
        EXPECT_TRUE(pair.becomes_synced());
        EXPECT_TRUE(backup.is_in(pair.server(other(node)).log));
    }
}

TEST(ForeignData, OnlyARolledBackPrimaryNeedsAChoice) {
    for (NodeIndex const node : {alpha, beta}) {
        SyncedPair pair;
        take_offline(pair);
        pair.server(node).attributes[copy_untouched_key] = "1";
        pair.service.restore(node);
        pair.run(2 * second);
        pair.give(alpha, Verb::online, "db");
        EXPECT_EQ(any_is_promoted(pair), node == beta);
        EXPECT_FALSE(pair.becomes_synced());
    }
}

TEST(ForeignData, ACopyCanBeChosenWhileTheGroupIsOffline) {
    SyncedPair pair;
    take_offline(pair);
    pair.service.restore(beta);
    pair.service.accept_loss();
    pair.service.behaviour.start = {ms, 3 * second};
    EXPECT_EQ(pair.order(alpha, Verb::use, "store", "beta"), Outcome::done);
    EXPECT_EQ(pair.order(alpha, Verb::online, "db"), Outcome::done);
    EXPECT_TRUE(pair.is_primary(beta));
}

TEST(ForeignData, TheQuestionOutlivesTheNodeWithTheBackup) {
    SyncedPair pair;
    take_offline(pair);
    pair.service.restore(alpha);
    pair.run(2 * second);
    pair.cluster.power_cut(alpha);
    pair.run(5 * second);
    pair.give(beta, Verb::online, "db");
    EXPECT_FALSE(any_is_promoted(pair));
    EXPECT_EQ(pair.order(beta, Verb::use, "store", "beta"), Outcome::done);
    EXPECT_TRUE(pair.becomes_primary(beta));
}

TEST(ForeignData, NoLossIsAcceptedAutomaticallyBesideIt) {
    SyncedPair pair({.accepts_loss = true}, true);
    for (NodeIndex const node : {alpha, beta}) pair.cluster.power_cut(node);
    pair.service.restore(alpha);
    pair.start();
    EXPECT_FALSE(any_is_promoted(pair));
}

TEST(ForeignData, BesideAPrimaryItIsPreservedAndStopsNothing) {
    SyncedPair pair;
    pair.service.restore(beta);
    pair.run(20 * second);
    pair.service.crash_server(alpha, false);
    EXPECT_TRUE(pair.becomes_primary(alpha));
    EXPECT_EQ(pair.order(alpha, Verb::use, "store", "beta"), Outcome::refused);
    pair.service.give_up_restored(beta);
    EXPECT_EQ(pair.order(alpha, Verb::discard, "store", "beta"), Outcome::done);
    EXPECT_TRUE(pair.becomes_synced());
}

TEST(ForeignData, AnOrderDoesNotCoverALaterRestore) {
    SyncedPair pair;
    pair.service.behaviour.call = {second, second};
    EXPECT_EQ(pair.order(alpha, Verb::rebuild, "store", "beta"), Outcome::done);
    pair.run(500 * ms);
    pair.service.restore(beta);
    EXPECT_FALSE(pair.becomes_synced());
}

TEST(ForeignData, ALastPrimaryWhoseLogContinuesIsTheOnlyCurrentCopy) {
    SyncedPair pair;
    take_offline(pair);
    pair.server(alpha).log.push_back({1000001, 0});
    pair.server(alpha).foreign = true;
    pair.run(2 * second);
    EXPECT_FALSE(pair.is_current(beta, beta));
    EXPECT_EQ(pair.order(alpha, Verb::online, "db"), Outcome::done);
    EXPECT_TRUE(pair.becomes_synced());
}

TEST(ForeignData, AServerInProductionRunsUntilItIsAdopted) {
    for (NodeIndex const node : {alpha, beta}) {
        ReplicatedPair pair(replicated_config({}, false));
        pair.server(node).log = {{1000001, 0}};
        pair.server(node).foreign_server = pair.server(alpha).foreign = pair.server(beta).foreign = true;
        pair.start();
        EXPECT_FALSE(any_is_promoted(pair));
        EXPECT_EQ(pair.order(alpha, Verb::online, "db"), Outcome::failed);
        EXPECT_TRUE(pair.server(node).foreign_server);
        EXPECT_EQ(pair.order(alpha, Verb::use, "store", node == alpha ? "alpha" : "beta"), Outcome::done);
        EXPECT_TRUE(pair.run_until([&] { return pair.is_in_sync(); }));
        EXPECT_TRUE(pair.is_primary(node));
    }
}

TEST(ForeignData, ARebootBeforeTheAdoptionIsPromptAndPromotesNothing) {
    ReplicatedPair pair(replicated_config({}, false));
    pair.server(alpha).foreign_server = pair.server(beta).foreign = true;
    pair.server(beta).log = {{1000001, 0}};
    pair.start();
    pair.run(10 * second);
    pair.cluster.leave(alpha);
    EXPECT_TRUE(pair.run_until([&] { return !pair.cluster.machine(alpha).node; }, 10 * second));
    EXPECT_FALSE(any_is_promoted(pair));
}

TEST(CopyCommands, AReplicaThatDiffersIsNotCurrentUntilItIsRebuilt) {
    for (ReplicationMode const mode : {ReplicationMode::sync, ReplicationMode::strict}) {
        SyncedPair pair({.mode = mode});
        EXPECT_EQ(pair.order(beta, Verb::verify, "store"), Outcome::done);
        pair.service.behaviour.copies_differ = true;
        EXPECT_EQ(pair.order(beta, Verb::verify, "store"), Outcome::failed);
        EXPECT_FALSE(pair.is_current(beta, beta));
        EXPECT_FALSE(pair.becomes_synced());
        EXPECT_EQ(pair.order(beta, Verb::rebuild, "store", "alpha"), Outcome::refused);
        EXPECT_EQ(pair.order(beta, Verb::rebuild, "store", "beta"), Outcome::done);
        EXPECT_TRUE(pair.becomes_synced());
        EXPECT_EQ(pair.cluster.memory.probes["a replica was rebuilt"], 1U);
    }
}

LastComparison last_comparison(ReplicatedPair& pair, NodeIndex node) {
    return LastComparison::read(pair.cluster.machine(node).node->decision()->copies.at("store").properties);
}

void find_difference_regularly(SyncedPair& pair) {
    pair.service.behaviour.copies_differ = true;
    pair.cluster.command(alpha, Command{scheduled_comparison_prefix, Verb::verify, "store"});
    pair.run(5 * second);
}

TEST(CopyCommands, AScheduledComparisonRebuildsAReplicaThatCanSetItsDataAside) {
    SyncedPair pair;
    pair.server(beta).attributes[copy_sets_aside_key] = "1";
    find_difference_regularly(pair);
    EXPECT_TRUE(pair.becomes_synced());
    EXPECT_EQ(pair.cluster.memory.probes["a replica was rebuilt"], 1U);
    EXPECT_EQ(last_comparison(pair, alpha).differences, "");
}

TEST(CopyCommands, OtherwiseAScheduledComparisonPreservesTheReplica) {
    using Fact = std::pair<NodeIndex, char const*>;
    for (auto const& [node, key] :
         {Fact{alpha, differing_copy_key}, {beta, differing_copy_key}, {alpha, copy_damage_key}, {beta, ""}}) {
        SyncedPair pair;
        if (*key != '\0') pair.server(beta).attributes[copy_sets_aside_key] = pair.server(node).attributes[key] = "1";
        find_difference_regularly(pair);
        EXPECT_FALSE(pair.becomes_synced()) << key;
        EXPECT_EQ(pair.cluster.memory.probes["a replica was rebuilt"], 0U) << key;
        pair.cluster.leave(alpha);
        EXPECT_FALSE(pair.becomes_primary(beta)) << key;
    }
}

TEST(CopyCommands, WithStrictAScheduledComparisonOnlyReportsAndItsResultOutlastsAMove) {
    SyncedPair pair({.mode = ReplicationMode::strict});
    find_difference_regularly(pair);
    EXPECT_EQ(last_comparison(pair, beta).verdict, ComparisonState::Verdict::different);
    EXPECT_TRUE(pair.is_in_sync());
    EXPECT_EQ(pair.order(alpha, Verb::move, "db", "beta"), Outcome::done);
    EXPECT_TRUE(pair.becomes_synced());
    EXPECT_EQ(last_comparison(pair, alpha).verdict, ComparisonState::Verdict::different);
    EXPECT_EQ(pair.order(alpha, Verb::rebuild, "store", "alpha"), Outcome::done);
    EXPECT_EQ(last_comparison(pair, alpha).verdict, ComparisonState::Verdict::open);
}

TEST(CopyCommands, AComparisonThatGivesUpLeavesAKnownDifference) {
    using Verdict = ComparisonState::Verdict;
    LastComparison last;
    last.take({"first", Verdict::different, "table t"}, 1);
    last.take({"second", Verdict::failed, "busy"}, 2);
    CopyProperties stored;
    last.write(stored);
    EXPECT_EQ(LastComparison::read(stored).differences, "table t");
    last.take({"third", Verdict::equal, ""}, 3);
    last.write(stored);
    EXPECT_EQ(LastComparison::read(stored).differences, "");
}

TEST(CopyCommands, OrdersWaitForTheFirstSampleOfEachDriver) {
    ConfigPtr const config = replicated_config({}, false);
    Report sampled;
    sampled.copies["store"].state = {.role = CopyRole::replica};
    Report waiting;
    waiting.copies["store"].state = {};
    EXPECT_TRUE(refusal_without_reports(config->spec, {&sampled, &waiting}, true, {"", Verb::use, "store"}));
    EXPECT_FALSE(refusal_without_reports(config->spec, {&sampled, &waiting}, true, {"", Verb::discard, "store"}));
    EXPECT_FALSE(refusal_without_reports(config->spec, {&sampled, &sampled}, true, {"", Verb::use, "store"}));
}

TEST(ForeignData, RandomFaultsOverwriteNoRestoredData) {
    for (std::uint64_t seed = first_seed_with_restores; seed < first_seed_with_restores + 60; ++seed)
        EXPECT_EQ(run_replicated_seed(seed), "") << "seed " << seed;
}

}  // namespace
}  // namespace clusterd::sim::replicated_tests
