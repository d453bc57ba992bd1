// The planner against docs/internals/protocol.md: first owners, takeover, and moves by draining.
#include "tests/unit/core/planner_table.hpp"

#include <gmock/gmock.h>

namespace {

using namespace clusterd;
using namespace clusterd::policy;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// ---- first owners -----------------------------------------------------------------------------------------------------------------

Table first_start(std::optional<NodeIndex> preferred) {
    Table t;
    t.decision.groups.clear();
    t.group().preferred = preferred;
    return t;
}

TEST(PlannerPlacement, TheFirstOwnerIsThePreferredNode) { EXPECT_EQ(first_start(b).go().owner, b); }

TEST(PlannerPlacement, WithoutAPreferredNodeTheFirstOfTheFile) { EXPECT_EQ(first_start(std::nullopt).go().owner, a); }

TEST(PlannerPlacement, TheFirstPossibleNodeWherePossibleSaysSo) {
    Table t = first_start(std::nullopt);
    t.group().possible = {false, true};
    EXPECT_EQ(t.go().owner, b);
}

TEST(PlannerPlacement, APreferredNodeThatIsDownIsPassedOverAndMayGetItBack) {
    Table t = first_start(b);
    t.alone(a, false);
    EXPECT_EQ(t.go().owner, a);
    EXPECT_TRUE(t.web().away_by_failure);
}

TEST(PlannerPlacement, ANodeThatIsPausedIsPassedOver) {
    Table t = first_start(a);
    t.decision.paused[0] = true;
    EXPECT_EQ(t.go().owner, b);
}

TEST(PlannerPlacement, ANodeThatIsBeingStoppedIsPassedOver) {
    Table t = first_start(a);
    t.reports[0].leaving = true;
    EXPECT_EQ(t.go().owner, b);
}

TEST(PlannerPlacement, AutoIsTheDefaultAndManualStaysOffline) {
    EXPECT_TRUE(first_start(a).go().wanted_online);
    Table t = first_start(a);
    t.group().start = GroupSpec::Start::manual;
    EXPECT_FALSE(t.go().wanted_online);
    t.decision.groups.clear();
    t.group().start = GroupSpec::Start::as_was;
    EXPECT_TRUE(t.go().wanted_online);
}

TEST(PlannerPlacement, IsDoneOnceAndNotAgainAtEveryStart) {
    Table t;
    t.group().preferred = b;
    t.group().start = GroupSpec::Start::manual;
    EXPECT_FALSE(t.look().changed);
    EXPECT_EQ(t.go().owner, a);
    EXPECT_TRUE(t.web().wanted_online);
}

TEST(PlannerPlacement, AGroupThatIsNoLongerConfiguredIsForgotten) {
    Table t;
    t.decision.groups["old"] = {};
    EXPECT_TRUE(t.look().changed);
    t.go();
    EXPECT_FALSE(t.decision.groups.contains("old"));
}

TEST(PlannerPlacement, NothingToDoIsNoDecision) { EXPECT_FALSE(Table().look().changed); }

// ---- node loss --------------------------------------------------------------------------------------------------------------------

TEST(PlannerTakeover, WaitsUntilThePeersPermitsAreOver) {
    Table t;
    t.alone(b, false);
    EXPECT_FALSE(t.look().changed);
    t.may_take_over = true;
    EXPECT_EQ(t.go().owner, b);
    EXPECT_THAT(t.web().cause, HasSubstr("alpha"));
}

TEST(PlannerTakeover, NeverCountsAgainstALimit) {
    Table t;
    t.group().failover_limit = 0;
    t.alone(b, true);
    EXPECT_EQ(t.go().owner, b);
    EXPECT_THAT(t.web().failovers, IsEmpty());
}

TEST(PlannerTakeover, WhatIsNotPossibleHereStaysDown) {
    Table t;
    t.group().possible = {true, false};
    t.alone(b, true);
    EXPECT_FALSE(t.look().changed);
}

TEST(PlannerTakeover, APausedNodeOwnsNothingNew) {
    Table t;
    t.decision.paused[1] = true;
    t.alone(b, true);
    EXPECT_EQ(t.go().owner, a);
}

TEST(PlannerTakeover, ANodeThatIsBeingStoppedTakesNothing) {
    Table t;
    t.reports[1].leaving = true;
    t.alone(b, true);
    EXPECT_EQ(t.go().owner, a);
}

TEST(PlannerTakeover, EndsADrainThatWasUnderWay) {
    Table t;
    t.web().draining_to = b;
    t.alone(b, true);
    EXPECT_EQ(t.go().owner, b);
    EXPECT_FALSE(t.web().draining_to);
}

TEST(PlannerTakeover, AnOfflineGroupChangesItsOwnerAndStaysOffline) {
    Table t;
    t.web().wanted_online = false;
    t.alone(b, true);
    EXPECT_EQ(t.go().owner, b);
    EXPECT_FALSE(t.web().wanted_online);
}

TEST(PlannerTakeover, WhatIsHeldOfflineStaysHeld) {
    Table t;
    t.web().held_offline = {"docs"};
    t.alone(b, true);
    EXPECT_THAT(t.go().held_offline, ::testing::ElementsAre("docs"));
}

TEST(PlannerTakeover, LeavesOwnGroupsWhereTheyAre) {
    Table t;
    t.alone(a, true);
    EXPECT_FALSE(t.look().changed);
}

// ---- draining ---------------------------------------------------------------------------------------------------------------------

Table draining() {
    Table t;
    t.web().draining_to = b;
    t.web().cause = "moved by an operator";
    return t;
}

TEST(PlannerDraining, TheNewOwnerComesAfterTheOldOneSaidItIsOffline) {
    Table t = draining();
    EXPECT_FALSE(t.look().changed);
    t.say(a, ResourceState::offline);
    EXPECT_EQ(t.go().owner, b);
    EXPECT_FALSE(t.web().draining_to);
}

TEST(PlannerDraining, WhatIsHomeAgainIsNoLongerDrained) {
    for (auto from : {a, b}) {
        Table t = draining();
        t.web().drained_from = from;
        t.say(a, ResourceState::offline);
        t.go();
        EXPECT_EQ(t.web().drained_from.has_value(), from == a) << "it came to beta";
    }
}

TEST(PlannerDraining, EverythingHasToBeOffline) {
    Table t = draining();
    t.say(a, ResourceState::offline);
    t.reports[0].resources["docs"] = {ResourceState::offline_pending, false};
    EXPECT_FALSE(t.look().changed);
    t.reports[0].resources["docs"] = {ResourceState::failed, false};
    EXPECT_FALSE(t.look().changed);
    t.reports[0].resources["docs"] = {ResourceState::failed, true};
    EXPECT_EQ(t.go().owner, b);
}

TEST(PlannerDraining, AResourceThatIsNotReportedIsNotOffline) {
    Table t = draining();
    t.say(a, ResourceState::offline);
    t.reports[0].resources.erase("docs");
    EXPECT_FALSE(t.look().changed);
}

TEST(PlannerDraining, AReportOfAnotherDecisionDoesNotCount) {
    Table t = draining();
    t.say(a, ResourceState::offline);
    for (DecisionId const id : {DecisionId{3, 6}, DecisionId{3, 8}, DecisionId{1, 7}, DecisionId{}}) {
        t.reports[0].under = id;
        EXPECT_FALSE(t.look().changed);
    }
}

TEST(PlannerDraining, WithoutAReportNothingMoves) {
    Table t = draining();
    t.say(a, ResourceState::offline);
    t.known[0] = false;
    EXPECT_FALSE(t.look().changed);
}

void cant_take_it(Table& t, int why) {
    if (why == 0) t.decision.paused[1] = true;
    if (why == 1) t.reports[1].leaving = true;
    if (why == 2) t.group().possible = {true, false};
    if (why == 3) t.alone(a, false);
}

TEST(PlannerDraining, IsCalledOffWhenTheTargetCantTakeItAnyMore) {
    for (int why = 0; why < 4; ++why) {
        Table t = draining();
        t.say(a, ResourceState::offline);
        cant_take_it(t, why);
        EXPECT_EQ(t.go().owner, a) << why;
        EXPECT_FALSE(t.web().draining_to) << why;
        EXPECT_THAT(t.web().cause, HasSubstr("beta")) << why;
    }
}

// From that moment on it may have begun there.
TEST(PlannerDraining, IsNotCalledOffOnceItsOwnerSaidThatAllIsOffline) {
    for (int why = 0; why < 3; ++why) {
        Table t = draining();
        t.say(a, ResourceState::offline);
        t.released = {"web"};
        cant_take_it(t, why);
        EXPECT_EQ(t.go().owner, b) << why;
    }
    Table t = draining();
    t.say(a, ResourceState::offline);
    t.released = {"web"};
    t.alone(a, false);
    EXPECT_FALSE(t.look().changed) << "until its permits are over";
    t.alone(a, true);
    EXPECT_EQ(t.go().owner, a);
    EXPECT_FALSE(t.web().draining_to);
}

TEST(PlannerDraining, TheTargetAsLeaderCallsItOffOnlyWhereItHasNotBegun) {
    for (bool const let_go : {false, true}) {
        Table t = draining();
        t.self = b;
        t.decision.paused[1] = true;
        if (let_go) t.let_go = {"web"};
        t.go();
        EXPECT_EQ(t.web().draining_to.has_value(), let_go);
        EXPECT_EQ(t.web().owner, a);
    }
    Table t = draining();
    t.self = b;
    t.decision.paused[1] = true;
    t.reports[1].resources["docs"] = {ResourceState::online_pending, false};
    EXPECT_FALSE(t.look().changed) << "begun in an earlier term";
}

TEST(PlannerDraining, WhatWasLetGoNeedsNoTakeover) {
    Table t = draining();
    t.alone(b, false);
    EXPECT_FALSE(t.look().changed);
    t.let_go = {"web"};
    EXPECT_EQ(t.go().owner, b);
    EXPECT_FALSE(t.web().draining_to);
}

TEST(PlannerDraining, AGroupLeavesANodeThatIsBeingStopped) {
    Table t;
    t.group().preferred = a;
    t.reports[0].leaving = true;
    t.go();
    EXPECT_EQ(t.web().draining_to, b);
    EXPECT_TRUE(t.web().away_by_failure) << "home again when the node is back, if failback allows it";
    EXPECT_THAT(t.web().failovers, IsEmpty());
}

TEST(PlannerDraining, AGroupStaysOnANodeThatIsBeingStoppedWhereNoOneElseCanTakeIt) {
    Table t;
    t.reports[0].leaving = true;
    t.decision.paused[1] = true;
    EXPECT_FALSE(t.look().changed);
}

TEST(PlannerDraining, AGroupLeavesANodeWhereItIsNoLongerPossible) {
    Table t;
    t.group().possible = {false, true};
    EXPECT_EQ(t.go().draining_to, b);
}

}  // namespace
