#include "clusterd/core/model/freezing.hpp"

#include "tests/unit/core/riding_pair.hpp"

#include <gmock/gmock.h>

namespace clusterd::sim::freezing_tests {
namespace {

struct FrozenPair : RidingPair {
    explicit FrozenPair(ConfigPtr with = riding_config(false), std::uint64_t seed = 1) : RidingPair(std::move(with), seed) {
        switch_is_off(true);
        run(20 * s);
    }
    void let_beta_take_over() {
        c.disk_fails(b, false);
        run(10 * s);
        EXPECT_TRUE(serves(b));
    }
};

TEST(Freezing, TheSameProcessesContinueAfterTheSwitchHasRebooted) {
    for (bool const mirrors : {false, true}) {
        FrozenPair pair(riding_config(mirrors));
        EXPECT_TRUE(pair.is_frozen(a));
        EXPECT_FALSE(pair.c.active(a, "app-ip"));
        EXPECT_EQ(pair.c.disk.slot[0].stopped_term, 0U);
        EXPECT_THAT(pair.warnings(a), testing::HasSubstr("has frozen app"));
        pair.switch_is_off(false);
        EXPECT_LT(pair.time_until([&] { return pair.serves(a); }), 2 * s);
        pair.run(10 * s);
        EXPECT_TRUE(pair.has_same_server());
    }
}

TEST(Freezing, AFlappingSwitchAndAStallOfBothMachinesRestartNothing) {
    RidingPair pair(riding_config(true));
    for (Ns lasts = 100 * ms; lasts < 3 * s; lasts += 70 * ms) {
        pair.switch_is_off(true);
        pair.run(lasts);
        pair.switch_is_off(false);
        pair.run(3 * s);
        ASSERT_TRUE(pair.has_same_server()) << lasts / ms << " ms";
    }
    for (NodeIndex const node : {a, b}) pair.c.freeze(node, true);
    pair.run(20 * s);
    for (NodeIndex const node : {a, b}) pair.c.thaw(node);
    pair.run(5 * s);
    EXPECT_TRUE(pair.serves(a));
    EXPECT_TRUE(pair.has_same_server());
}

TEST(Freezing, ALostCarrierMovesTheGroupOnlyToAPeerThatAnswers) {
    for (bool const is_the_switch : {true, false}) {
        RidingPair pair(riding_config(false, [](Spec& spec) { spec.groups[0].ride_out = std::chrono::milliseconds(150); }));
        ASSERT_EQ(pair.leader(), a);
        pair.c.block(a, "app-ip", true);
        pair.switch_is_off(is_the_switch);
        EXPECT_EQ(pair.time_until([&] { return pair.serves(b); }, 5 * s) < 300 * ms, !is_the_switch);
        pair.c.block(a, "app-ip", false);
        pair.switch_is_off(false);
        pair.run(5 * s);
        EXPECT_EQ(pair.has_same_server(), is_the_switch);
    }
}

TEST(Freezing, WhatMayNotBeFrozenIsKilled) {
    std::vector<std::function<void(Spec&)>> const changes{
        [](Spec& spec) { spec.has_marker = false; },
        [](Spec& spec) { spec.groups[0].resources[1].traits.may_freeze = false; },
        [](Spec& spec) { spec.groups[0].resources[1].traits.on_shared_disk = true; },
        [](Spec& spec) { spec.groups[0].hooks.emplace_back(); },
        [](Spec& spec) { spec.tiebreaker.kind = TiebreakerSpec::Kind::gateway; },
        [](Spec& spec) {
            ResourceSpec& disk = spec.groups.emplace_back(riding_group("office")).resources[1];
            set_type(disk, "disk");
            disk.attributes["protection"] = "fence";
        },
    };
    EXPECT_EQ(freezable_groups(riding_config(false)->spec).size(), 1U);
    for (auto const& change : changes) EXPECT_THAT(freezable_groups(riding_config(false, change)->spec), testing::IsEmpty());
    EXPECT_TRUE(FrozenPair(riding_config(false, changes[0])).nothing_on(a));
}

TEST(Freezing, ATakeoverKillsTheFrozenGroupAndItsNodeHeals) {
    FrozenPair pair(riding_config(true));
    pair.let_beta_take_over();
    pair.switch_is_off(false);
    pair.run(20 * s);
    EXPECT_TRUE(pair.nothing_on(a));
    EXPECT_EQ(pair.order(a, Verb::move, "app", "alpha"), Outcome::done);
}

// The simulator throws if an outdated process is thawed.
TEST(Freezing, AGroupThatWentToThePeerAndCameBackStartsAnew) {
    for (int const way_back : {0, 1, 2, 3}) {
        FrozenPair pair;
        pair.let_beta_take_over();
        if (way_back == 0) pair.c.power_cut(b);
        if (way_back == 1) pair.c.resource_breaks(b, "app-server");
        if (way_back == 2) pair.c.command(b, {"pause", Verb::pause, "beta"});
        pair.c.conditions.comes_back = false;
        if (way_back == 3) pair.c.leave(b);  // Its stop mark lets alpha take the group back in its very first decision.
        pair.run(10 * s);
        pair.switch_is_off(false);
        pair.run(20 * s);
        if (!pair.serves(a)) pair.order(a, Verb::move, "app", "alpha");
        EXPECT_TRUE(pair.serves(a));
        EXPECT_FALSE(pair.has_same_server());
    }
}

TEST(Freezing, APermitWithoutACommittedDecisionThawsNothing) {
    FrozenPair pair;
    pair.c.power_cut(b);
    pair.c.conditions.disk[0].io = {40 * ms, 40 * ms};
    pair.c.disk_fails(a, false);
    pair.time_until([&] { return pair.c.permitted(a); });
    pair.run(10 * ms);
    EXPECT_TRUE(pair.is_frozen(a));
}

TEST(Freezing, OnlyTheGroupThatWasTakenIsKilled) {
    FrozenPair pair(riding_config(false, [](Spec& spec) {
        spec.groups[0].possible[at(b)] = false;
        spec.groups.push_back(riding_group("other"));
    }));
    pair.c.disk_fails(b, false);
    pair.run(10 * s);
    ASSERT_TRUE(pair.on(b, "other-server"));
    pair.switch_is_off(false);
    pair.run(10 * s);
    EXPECT_FALSE(pair.on(a, "other-server"));
    EXPECT_TRUE(pair.serves(a));
    EXPECT_TRUE(pair.has_same_server());
}

TEST(Freezing, EndsAfterTenMinutes) {
    FrozenPair pair;
    pair.run(570 * s);
    EXPECT_TRUE(pair.is_frozen(a));
    pair.run(20 * s);
    EXPECT_TRUE(pair.nothing_on(a));
}

TEST(Freezing, AShutdownForceAndTheDeathOfWorkerOrGuardKill) {
    std::vector<std::function<void(Cluster&)>> const endings{
        [](Cluster& cluster) { cluster.leave(a); },
        [](Cluster& cluster) { cluster.power_cut(b), cluster.force(a); },
        [](Cluster& cluster) { cluster.kill_worker(a, 50 * ms); },
        [](Cluster& cluster) { cluster.kill_service(a); },
    };
    for (auto const& end : endings) {
        FrozenPair pair;
        end(pair.c);
        pair.run(5 * s);
        EXPECT_FALSE(pair.has_same_server());
    }
}

TEST(Freezing, AGroupInMaintenanceIsKilled) {
    RidingPair pair(riding_config(false));
    ASSERT_EQ(pair.order(a, Verb::maintenance, "app"), Outcome::done);
    pair.switch_is_off(true);
    pair.run(5 * s);
    EXPECT_FALSE(pair.is_frozen(a));
}

TEST(Freezing, AStandbyThatWasCutOffTooLetsTheOwnerWinForOnePermit) {
    FrozenPair prompt;
    prompt.c.disk_fails(b, false);
    prompt.run(700 * ms);
    prompt.switch_is_off(false);
    prompt.run(10 * s);
    EXPECT_TRUE(prompt.has_same_server());

    FrozenPair dead;
    dead.c.power_cut(a);
    dead.switch_is_off(false);
    EXPECT_LT(dead.time_until([&] { return dead.serves(b); }), 2500 * ms);
}

TEST(Freezing, DelaysNoTakeoverFromAnOwnerThatHasFailedAlone) {
    auto const takeover_time = [](bool freezes, bool loses_power) {
        RidingPair pair(riding_config(false, [freezes](Spec& spec) { spec.has_marker = freezes; }));
        if (loses_power) pair.c.power_cut(a);
        pair.cut_links(true);
        pair.c.disk_fails(a, true);
        return pair.time_until([&] { return pair.serves(b); });
    };
    for (bool const loses_power : {false, true}) EXPECT_LE(takeover_time(true, loses_power), takeover_time(false, loses_power));
}

}  // namespace
}  // namespace clusterd::sim::freezing_tests
