// Lengthy work on a copy: a rewind in place, a long recovery, and the preparation of a move.
#include "clusterd/core/copies/copy_control.hpp"
#include "clusterd/core/copies/replica_steps.hpp"
#include "clusterd/core/model/copy_backlog.hpp"
#include "clusterd/core/model/copy_proof.hpp"
#include "clusterd/core/model/copy_trouble.hpp"
#include "tests/unit/core/synced_pair.hpp"

#include <gtest/gtest.h>

namespace clusterd::sim::replicated_tests {
namespace {

TEST(CopyWork, AHalfRebuiltCopyIsNeverStartedOrChosen) {
    for (bool const accepts_loss : {false, true}) {
        SyncedPair pair({.accepts_loss = accepts_loss});
        pair.give(alpha, Verb::rebuild, "store", "beta");
        ASSERT_TRUE(pair.run_until([&] { return pair.server(beta).incomplete; }));
        pair.cluster.power_cut(alpha);
        EXPECT_FALSE(pair.becomes_primary(beta));
        EXPECT_EQ(pair.order(beta, Verb::accept_loss, "store", "beta"), Outcome::refused);
        EXPECT_EQ(pair.order(beta, Verb::use, "store", "beta"), Outcome::refused);
        pair.cluster.power_on(alpha);
        EXPECT_TRUE(pair.becomes_synced());
    }
}

// A primary delays a move for its new databases and slots only while the replica can get them.
TEST(CopyWork, TheDriverSeesThatTheReplicaFollowsButNotEachWrite) {
    GroupSpec const group{};
    ResourceSpec const resource{};
    CopyControl control(group, resource, {});
    CopyState peer;
    auto const new_view = [&] {
        Effects out;
        std::uint64_t action = 1;
        control.advance({.now = {}, .resource = resource, .own = control.state(), .peer = &peer}, {}, action, out);
        for (Effect const& each : out)
            if (auto const* const shown = std::get_if<effect::ShowCopyView>(&each)) return shown->view.peer;
        return std::optional<CopyState>();
    };
    peer.role = CopyRole::replica;
    EXPECT_EQ(new_view(), peer);
    peer.following = true;
    EXPECT_EQ(new_view(), peer);
    peer.streaming = true;
    EXPECT_EQ(new_view(), peer);
    peer.position = {"history", 100};
    EXPECT_EQ(new_view(), std::nullopt);
}

TEST(CopySteps, OnlyAnOutdatedCopyBesideACurrentPrimaryIsRewound) {
    auto const rewinds = [](auto const& change) {
        ResourceSpec const resource{};
        CopyState own;
        own.role = CopyRole::replica;
        own.needs_rebuild = true;
        CopyState peer;
        peer.role = CopyRole::primary;
        CopyRecord record;
        record.ids = {10, 0};
        OldCopy mark{beta, 1, "mark"};
        change(peer, record, mark);
        CopySituation situation{
            .now = {}, .self = beta, .resource = resource, .own = own, .peer = &peer, .record = &record, .mark = &mark};
        situation.state = ResourceState::offline;
        situation.joined = situation.may_run = situation.may_start = situation.peer_owns = situation.wanted = true;
        bool const as_replica = ReplicaSteps().next_call(situation, false) == ActionKind::rejoin;
        own.role = CopyRole::stopped;
        own.needs_rebuild = false;
        own.attributes[rewinds_at_start_key] = "1";
        EXPECT_EQ(ReplicaSteps().next_call(situation, false) == ActionKind::rejoin, as_replica) << "as a crashed primary";
        return as_replica;
    };
    EXPECT_TRUE(rewinds([](CopyState&, CopyRecord&, OldCopy&) {}));
    EXPECT_FALSE(rewinds([](CopyState& peer, CopyRecord&, OldCopy&) { peer.role = CopyRole::replica; }));
    EXPECT_FALSE(rewinds([](CopyState&, CopyRecord& record, OldCopy&) { record.missing[at(alpha)] = true; }));
    EXPECT_FALSE(rewinds([](CopyState&, CopyRecord& record, OldCopy&) { record.kept = beta; }));
    EXPECT_FALSE(rewinds([](CopyState&, CopyRecord&, OldCopy& mark) { mark.node = alpha; }));
}

TEST(CopyWork, ALongRecoveryEndsOnlyIfThePeerCanTakeOver) {
    for (bool const has_peer : {false, true}) {
        SyncedPair pair;
        if (!has_peer) pair.cluster.power_cut(beta);
        pair.run(5 * second);
        pair.service.behaviour.start = {200 * second, 200 * second};
        pair.server(alpha).attributes[copy_working_key] = "1";
        pair.service.crash_server(alpha, false);
        EXPECT_TRUE(pair.becomes_primary(has_peer ? beta : alpha, 202 * second));
    }
}

TEST(CopyWork, ABacklogIsAwaitedForAsLongAsItTakes) {
    SyncedPair pair;
    pair.server(beta).attributes[copy_applying_key] = "1";
    pair.cluster.power_cut(alpha);
    EXPECT_FALSE(pair.becomes_primary(beta, 400 * second));
    pair.server(beta).attributes.clear();
    EXPECT_TRUE(pair.becomes_primary(beta, second));
}

TEST(CopyWork, TheGroupReturnsToTheOldPrimaryWhileTheBacklogIsApplied) {
    for (bool const is_ordered : {false, true}) {
        SyncedPair pair;
        pair.server(beta).attributes[copy_applying_key] = "1";
        pair.cluster.power_cut(alpha);
        pair.run(100 * second);
        pair.cluster.power_on(alpha);
        pair.run(10 * second);
        if (is_ordered) pair.give(beta, Verb::move, "db", "alpha");
        EXPECT_TRUE(pair.becomes_primary(alpha, (is_ordered ? 5 : 200) * second));
        EXPECT_TRUE(pair.acknowledges_within(5 * second));
    }
}

TEST(CopyWork, ClientsAreServedWhileAMoveIsPreparedButNotForever) {
    for (bool const finishes : {false, true}) {
        SyncedPair pair;
        pair.server(alpha).attributes[copy_unflushed_key] = "1";
        pair.run(second);
        pair.give(beta, Verb::move, "db");
        EXPECT_FALSE(pair.becomes_primary(beta, 10 * second));
        EXPECT_TRUE(pair.acknowledges_within(second) && pair.cluster.active(alpha, "db-ip"));
        if (finishes) pair.server(alpha).attributes.clear();
        EXPECT_TRUE(pair.becomes_primary(beta, (finishes ? 1 : 21) * second));
    }
}

TEST(CopyWork, AMoveWaitsForItsProofButAFailoverDoesNot) {
    for (bool const is_proven : {false, true}) {
        SyncedPair pair;
        pair.server(alpha).attributes[copy_unproven_key] = "1";
        pair.run(second);
        pair.give(beta, Verb::move, "db");
        EXPECT_FALSE(pair.becomes_primary(beta, 10 * second));
        if (is_proven)
            pair.server(alpha).attributes.clear();
        else
            pair.cluster.power_cut(alpha);
        EXPECT_TRUE(pair.becomes_primary(beta, 5 * second));
    }
}

TEST(CopyWork, CommitsContinueIfTheReplicaIsLostWhileAMoveIsPrepared) {
    for (NodeIndex const owner : {alpha, beta}) {
        SyncedPair pair;
        pair.give(alpha, Verb::move, "db", owner == alpha ? "alpha" : "beta");
        pair.server(beta).attributes[copy_unflushed_key] = "1";
        pair.run(5 * second);
        pair.server(alpha).attributes[copy_unflushed_key] = "1";
        pair.run(second);
        pair.give(alpha, Verb::move, "db");
        pair.run(second);
        pair.service.cut_until = never;
        pair.run(2 * second);
        EXPECT_TRUE(pair.acknowledges_within(second));
        EXPECT_FALSE(pair.becomes_primary(other(owner), 40 * second));
        EXPECT_TRUE(pair.is_primary(owner));
    }
}

}  // namespace
}  // namespace clusterd::sim::replicated_tests
