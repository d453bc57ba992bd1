// Disks that DRBD mirrors: a group is never where its data is old, and who says what is old, when, and until when.
#include "tests/unit/core/policy_world.hpp"
#include "tests/hand_built_types.hpp"

#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/placement/planner.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace {

using namespace clusterd;
using namespace clusterd::policy;
using ::testing::HasSubstr;

// Alpha has web, whose disk is DRBD's r0.
struct Mirrored {
    Mirrored() {
        ResourceSpec& disk = spec_of(spec, "disk");
        set_type(disk, "mirror");
        disk.attributes = {{"drbd", "r0"}};
        decision.id = {3, 7};
        decision.groups["web"] = {};
        for (auto n : {a, b}) {
            reports[at(n)].node = n;
            reports[at(n)].under = decision.id;
            for (auto const& r : spec.groups[0].resources) reports[at(n)].resources[r.name] = {n == a ? ResourceState::online : ResourceState::offline, n == b};
        }
    }
    PlanView view() const { return {spec, {gone != a ? &reports[0] : nullptr, gone != b ? &reports[1] : nullptr}, gone ? other(*gone) : a, !gone, gone.has_value(), at_time(0s)}; }
    CommandVerdict order(Command c) {
        CommandVerdict const v = apply_command(view(), c, decision);
        return v;
    }
    CommandVerdict old_from_now_on(std::string node, std::string id) { return order({std::move(id), Verb::outdate, "r0", std::move(node)}); }
    CommandVerdict withdraw(std::string mark) {
        Command c{"w", Verb::outdate, "r0", std::move(mark)};
        c.on = false;
        return order(c);
    }
    GroupDecision& web() { return decision.groups.at("web"); }
    Plan look() const { return plan(view(), decision); }

    Spec spec = web_spec();
    Decision decision;
    std::array<Report, 2> reports;
    std::optional<NodeIndex> gone;
};

TEST(Mirrors, AGroupStaysOfflineRatherThanOnOldData) {
    Mirrored m;
    ASSERT_TRUE(m.old_from_now_on("beta", "m1").changed);
    m.gone = a;
    Plan const p = m.look();
    ASSERT_TRUE(p.changed);
    EXPECT_EQ(p.next.groups.at("web").owner, a);
    ASSERT_EQ(p.reasons.size(), 1u);
    EXPECT_EQ(p.reasons[0].severity, Severity::critical);
    EXPECT_THAT(p.reasons[0].text, HasSubstr("clusterctl mirror accept-loss r0"));
    m.decision = p.next;
    EXPECT_FALSE(m.look().changed);  // said once
    ASSERT_TRUE(m.withdraw("m1").changed);  // an operator does without what is lost
    EXPECT_EQ(m.look().next.groups.at("web").owner, b);
}

// As when another configuration gives it the disk where it runs, and the mark is from before.
TEST(Mirrors, AGroupGoesToWhereTheNewerCopyIs) {
    Mirrored m;
    m.decision.old_copies["r0"] = {a, 0, "m1"};
    Plan const p = m.look();
    ASSERT_TRUE(p.changed);
    EXPECT_EQ(p.next.groups.at("web").draining_to, b);
    EXPECT_THAT(p.reasons[0].text, HasSubstr("the replica of r0 on alpha is outdated"));
}

TEST(Mirrors, NothingBringsItToAnOldCopy) {
    Mirrored m;
    m.old_from_now_on("beta", "m1");
    EXPECT_THAT(m.order({"1", Verb::move, "web"}).message, HasSubstr("the replica of r0 on beta is outdated"));
    Command pause{"2", Verb::pause, "alpha"};
    pause.drain = true;
    EXPECT_FALSE(m.order(pause).accepted);
    m.reports[0].failed_groups["web"] = "server";
    EXPECT_FALSE(m.look().changed);  // no failover
    m.reports[0].leaving = true;
    EXPECT_FALSE(m.look().changed);
}

TEST(Mirrors, AMoveUnderWayIsCalledOff) {
    Mirrored m;
    ASSERT_TRUE(m.order({"1", Verb::move, "web"}).changed);
    ASSERT_TRUE(m.old_from_now_on("beta", "m1").changed);
    Plan const p = m.look();
    EXPECT_EQ(p.next.groups.at("web").draining_to, std::nullopt);
    EXPECT_EQ(p.next.groups.at("web").owner, a);
}

TEST(Mirrors, OnlyItsOwnerSaysThatTheOtherCopyIsOld) {
    Mirrored m;
    EXPECT_FALSE(m.old_from_now_on("alpha", "m1").accepted);
    m.old_from_now_on("beta", "m2");
    m.web().owner = b;  // by another configuration, that has r0 in another group
    EXPECT_FALSE(m.old_from_now_on("alpha", "m3").accepted);
    EXPECT_EQ(m.decision.old_copies.at("r0").node, b);
    EXPECT_FALSE(possible_now(m.spec.groups[0], m.decision, b));
}

// The peer had caught up, and was cut off again before that was told.
TEST(Mirrors, ALateWordDoesntWithdrawANewerMark) {
    Mirrored m;
    m.old_from_now_on("beta", "m1");
    m.old_from_now_on("beta", "m2");
    EXPECT_FALSE(m.withdraw("m1").changed);
    EXPECT_TRUE(m.withdraw("m2").changed);
    EXPECT_TRUE(m.decision.old_copies.empty());
}

}  // namespace
