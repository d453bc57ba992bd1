// Outages add up, and only positive evidence keeps a group beside a resource that does not serve.
#include "clusterd/core/model/companions.hpp"
#include "clusterd/core/reconciler/outage_clock.hpp"
#include "tests/sim/service_faults.hpp"
#include "tests/unit/core/pair.hpp"

#include <gtest/gtest.h>

namespace clusterd::sim::outage_tests {
namespace {

using Kind = ServiceFault::Kind;
constexpr Ns minute = 60 * s;
constexpr char const* server = FaultyService::server;

template <class Change>
ConfigPtr configured(Change const& change) {
    auto made = FaultyService::configuration();
    change(made->spec, made->spec.groups[0].resources[2]);
    return made;
}

ConfigPtr with_files() {
    return configured([](Spec& spec, ResourceSpec&) { spec.groups[0].files.push_back({.name = "settings"}); });
}

void fail_restart(FaultyService& pair, Intervention kind = Intervention::broken) {
    pair.report(Intervention::restarting);
    pair.report(kind);
}

ServiceFault draw_fault(Random& random) {
    constexpr std::array kinds{Kind::crashes, Kind::hangs, Kind::cannot_start, Kind::start_stalls, Kind::never_answers};
    ServiceFault fault{.kind = kinds.at(random.below(kinds.size())), .after = random.between(s, 40 * s)};
    if (random.chance(0.6)) fault.restart_delay = random.chance(0.5) ? 100 * ms : random.between(s, 2 * minute);
    return fault;
}

void strike_both(FaultyService& pair, ServiceFault const& fault) {
    for (NodeIndex const node : {b, a}) pair.strike(node, fault);
}

// It returns `limit` if the group stays for so long.
Ns time_to_next_move(FaultyService& pair, Ns limit = 30 * minute) {
    Ns waited = 0;
    for (int const before = pair.moves(); waited < limit && pair.moves() == before; waited += s) pair.run(s);
    return waited;
}

// Afterwards the group is back on its first node, and the server still fails on both.
void fail_on_both_nodes(FaultyService& pair, ServiceFault const& fault = {.kind = Kind::cannot_start}) {
    strike_both(pair, fault);
    time_to_next_move(pair);
    if (pair.moves() < 2) time_to_next_move(pair);
    pair.run(5 * s);
    ASSERT_TRUE(pair.moves() == 2 && pair.owner() == a);
}

TEST(OutageClock, NoMomentCountsTwiceOrBeyondTheWindow) {
    auto const second = [](int count) { return Instant{count * s}; };
    OutageClock clock;
    clock.add(second(10), second(20));
    clock.add(second(15), second(30));
    clock.run(second(40), true);
    clock.add(second(35), second(45));
    EXPECT_EQ(clock.total(second(50)), std::chrono::seconds(35));
    clock.run(second(50), false);
    EXPECT_EQ(clock.total(second(60)), std::chrono::seconds(35));
    EXPECT_EQ(clock.total(second(60), second(42)), std::chrono::seconds(8));
    EXPECT_EQ(clock.total(second(925)), std::chrono::seconds(20));
}

TEST(Outages, AnyFaultOfTheOwnerEndsWithin90Seconds) {
    for (std::uint64_t seed = 1; seed <= 40; ++seed) {
        SCOPED_TRACE(seed);
        Random random(seed);
        FaultyService pair(FaultyService::configuration(), seed);
        pair.expects_service = true;
        pair.strike(a, draw_fault(random));
        pair.run(5 * minute);
        EXPECT_TRUE(pair.is_served() && pair.owner() == b && pair.moves() == 1);
    }
}

TEST(Outages, AnyFaultOfBothNodesCostsAtMostTwoMovesWhileAnotherServiceServes) {
    for (std::uint64_t seed = 1; seed <= 12; ++seed) {
        SCOPED_TRACE(seed);
        Random random(seed);
        FaultyService pair(FaultyService::configuration(), seed);
        ServiceFault const fault = draw_fault(random);
        for (NodeIndex const node : {b, a}) pair.strike(node, fault);
        pair.run(25 * minute);
        EXPECT_GE(pair.moves(), 1);
        EXPECT_TRUE(pair.shown(a).fault_follows);
        for (NodeIndex const node : {b, a}) pair.strike(node, {});
        pair.run(4 * minute);
        EXPECT_TRUE(pair.is_served());
    }
}

TEST(Outages, AFaultOfBothNodesLastsThroughALongRestartDelay) {
    FaultyService pair;
    for (NodeIndex const node : {b, a}) pair.strike(node, {.kind = Kind::crashes, .restart_delay = 60 * minute});
    pair.run(40 * minute);
    EXPECT_EQ(pair.moves(), 2);
}

TEST(Outages, AnIdleStartIsCutOffOnceAndTheNextOneSucceeds) {
    FaultyService pair;
    strike_both(pair, {.kind = Kind::waits, .after = 2 * minute});
    pair.run(2 * minute);
    EXPECT_EQ(pair.shown(a).stay, Stay::short_outage);
    pair.run(4 * minute);
    EXPECT_TRUE(pair.is_served() && pair.owner() == b && pair.moves() == 1 && pair.cut_starts() == 1);
    EXPECT_LT(pair.outage(), 190 * s);
}

TEST(Outages, TheNextStartGetsItsTimeoutAndNoMore) {
    for (Kind const kind : {Kind::never_answers, Kind::start_stalls}) {
        FaultyService pair;
        strike_both(pair, {.kind = kind});
        EXPECT_LT(time_to_next_move(pair), 65 * s);
        EXPECT_LT(time_to_next_move(pair), 200 * s);
        EXPECT_EQ(pair.cut_starts(), 1);
    }
}

TEST(Outages, AStandbyThatIsAbleTooLateCutsOffNoSecondStart) {
    FaultyService pair;
    pair.strike(a, {.kind = Kind::start_stalls});
    pair.run(30 * s);
    pair.cluster.command(a, {.id = "1", .verb = Verb::pause, .target = "beta"});
    pair.strike(a, {.kind = Kind::waits, .after = 2 * minute});
    pair.run(minute);
    pair.cluster.command(a, {.id = "2", .verb = Verb::resume, .target = "beta"});
    pair.run(3 * minute);
    EXPECT_TRUE(pair.is_served() && pair.moves() == 0 && pair.cut_starts() == 1);
}

TEST(Outages, ALaterFaultOfTheSecondNodeHasAStartToCutOffAgain) {
    FaultyService pair;
    pair.strike(a, {.kind = Kind::never_answers});
    pair.run(20 * minute);
    pair.strike(a, {});
    pair.strike(b, {.kind = Kind::never_answers});
    EXPECT_LT(time_to_next_move(pair), 65 * s);
}

TEST(Outages, AGroupWithoutServiceTriesTheStandbyAfter2And5AndEvery15Minutes) {
    for (bool const has_written_limit : {false, true}) {
        auto const config = FaultyService::lone_configuration();
        config->spec.groups[0].resources[2].written.restart = has_written_limit;
        FaultyService pair(config);
        fail_on_both_nodes(pair);
        for (Ns const pause : {2 * minute, 5 * minute, 15 * minute, 15 * minute}) {
            pair.run(minute + 500 * ms);
            EXPECT_TRUE(pair.shown(a).fault_follows);
            EXPECT_LT(std::abs(minute + time_to_next_move(pair) - pause), 10 * s);
        }
    }
}

TEST(Outages, AGroupWithoutServiceFindsTheRepairedStandbyAfterAnyFault) {
    for (std::uint64_t seed = 1; seed <= 6; ++seed) {
        SCOPED_TRACE(seed);
        Random random(seed);
        FaultyService pair(FaultyService::lone_configuration(), seed);
        constexpr std::array kinds{Kind::cannot_start, Kind::start_stalls, Kind::never_answers};
        fail_on_both_nodes(pair, {.kind = kinds.at(seed % kinds.size())});
        pair.run(random.between(0, 30 * minute));
        pair.run(time_to_next_move(pair, 5 * s) + 30 * s);
        pair.strike(other(pair.owner()), {});
        EXPECT_LT(time_to_next_move(pair), 19 * minute);
        pair.run(30 * s);
        EXPECT_TRUE(pair.is_served());
    }
}

TEST(Outages, AnOwnFaultAfterARepairedOneOfBothNodesMovesTheGroupAfterTwoMinutes) {
    for (Ns const first_fault : {minute, 10 * minute}) {
        FaultyService pair(FaultyService::lone_configuration());
        fail_on_both_nodes(pair);
        pair.run(first_fault);
        strike_both(pair, {});
        pair.run(3 * minute);
        ASSERT_TRUE(pair.is_served() && pair.shown(a).fault_follows);
        pair.strike(pair.owner(), {.kind = Kind::cannot_start});
        EXPECT_LT(std::abs(time_to_next_move(pair) - 2 * minute), 5 * s);
        pair.run(10 * s);
        EXPECT_TRUE(pair.is_served());
    }
}

TEST(Outages, ARestartBySystemdGetsItsWholeTimeoutBeforeTheNextTry) {
    FaultyService pair(FaultyService::lone_configuration());
    fail_on_both_nodes(pair);
    pair.strike(a, {});
    pair.run(30 * s);
    pair.strike(a, {.kind = Kind::crashes, .restart_delay = 60 * minute});
    EXPECT_LT(std::abs(time_to_next_move(pair) - 3 * minute), 5 * s);
}

TEST(Outages, RestartsBySystemdThatNeverServeDoNotKeepTheGroup) {
    FaultyService pair(FaultyService::lone_configuration());
    fail_on_both_nodes(pair);
    pair.strike(a, {.kind = Kind::never_answers});
    pair.run(30 * s);
    for (int restart = 0; restart < 8 && pair.moves() == 2; ++restart) {
        for (Intervention const seen : {Intervention::crashed, Intervention::restarting}) pair.report(seen);
        pair.run(20 * s);
    }
    EXPECT_EQ(pair.moves(), 3);
}

TEST(Outages, AServerThatServesBetweenItsCrashesIsNotMovedAgain) {
    FaultyService pair(FaultyService::lone_configuration());
    fail_on_both_nodes(pair);
    strike_both(pair, {.kind = Kind::crashes, .after = 3 * s, .restart_delay = 20 * s});
    pair.run(20 * minute);
    EXPECT_EQ(pair.moves(), 2);
}

TEST(Outages, AGroupWithAServiceStaysWhenItsFailoversAreForgotten) {
    FaultyService pair(configured([](Spec& spec, ResourceSpec&) { spec.groups[0].failover_period = std::chrono::minutes(5); }));
    fail_on_both_nodes(pair);
    time_to_next_move(pair);
    pair.run(10 * s);
    ASSERT_EQ(pair.moves(), 0);
    EXPECT_EQ(time_to_next_move(pair, 5 * minute), 5 * minute);
    EXPECT_EQ(pair.owner(), a);
}

TEST(Outages, AHoldOrAPinKeepsAGroupWithoutService) {
    for (bool const is_pinned : {false, true}) {
        auto const config = FaultyService::lone_configuration();
        auto& resources = config->spec.groups[0].resources;
        resources[1].attributes = resources[2].attributes;
        resources[1].affects_group = false;
        FaultyService pair(config);
        fail_on_both_nodes(pair);
        auto const keep = [&](bool is_on) {
            if (is_pinned) pair.cluster.command(a, {.id = is_on ? "1" : "2", .verb = Verb::hold, .target = "web", .on = is_on});
            if (!is_pinned) pair.report(is_on ? Intervention::stopped : Intervention::none, "web-data");
        };
        keep(true);
        EXPECT_EQ(time_to_next_move(pair, 20 * minute), 20 * minute);
        keep(false);
        EXPECT_LT(time_to_next_move(pair), 130 * s);
    }
}

TEST(Outages, ATimerIsNoServiceButAServiceOfACompanionIs) {
    auto const config = FaultyService::lone_configuration();
    config->spec.groups.push_back(sample_config(timing_of("wan"), nullptr)->spec.groups[1]);
    GroupSpec& companion = config->spec.groups[1];
    companion.with = "web";
    companion.preferred.reset();
    link_companions(config->spec);
    for (bool const is_timer : {false, true}) {
        auto const variant = std::make_shared<Config>(*config);
        for (ResourceSpec& each : variant->spec.groups[1].resources) {
            each.health.clear();
            if (is_timer) each.attributes["unit"] = "mail.timer";
        }
        FaultyService pair(variant);
        fail_on_both_nodes(pair);
        pair.run(4 * minute);
        EXPECT_EQ(pair.moves(), is_timer ? 3 : 2);
    }
}

TEST(Outages, OneHangIsRestartedInPlaceAfter15Seconds) {
    FaultyService pair;
    pair.strike(a, {.kind = Kind::hangs});
    pair.run(s);
    pair.strike(a, {});
    pair.run(2 * minute);
    EXPECT_TRUE(pair.is_served() && pair.moves() == 0);
    EXPECT_LT(pair.outage(), 55 * s);
}

TEST(Outages, AWrittenTimeoutIsKeptAndDoesNotCount) {
    FaultyService pair(configured([](Spec&, ResourceSpec& unit) { unit.written.stop = true; }));
    pair.strike(a, {.kind = Kind::hangs});
    pair.run(s);
    pair.strike(a, {});
    pair.run(3 * minute);
    EXPECT_EQ(pair.shown(b).stay, Stay::written_limit);
    pair.run(minute);
    EXPECT_TRUE(pair.is_served() && pair.moves() == 0);
}

TEST(Outages, TheFifthCrashEarnsATryAndTheFourthDoesNot) {
    FaultyService pair;
    pair.strike(a, {.kind = Kind::crashes, .after = 15 * s, .restart_delay = 100 * ms});
    pair.run(70 * s);
    EXPECT_EQ(pair.shown(b).crashes, 4);
    EXPECT_EQ(pair.moves(), 0);
    pair.run(15 * s);
    EXPECT_TRUE(pair.is_served() && pair.owner() == b);
}

TEST(Outages, RareCrashesAndCleanExitsMoveNothing) {
    for (ServiceFault const& fault : {ServiceFault{.kind = Kind::crashes, .after = 4 * minute, .restart_delay = 10 * s},
                                      ServiceFault{.kind = Kind::exits, .after = 30 * s, .restart_delay = 100 * ms}}) {
        FaultyService pair;
        pair.strike(a, fault);
        pair.run(30 * minute);
        EXPECT_EQ(pair.moves(), 0);
    }
}

TEST(Outages, TheDowntimeOfCleanExitsCounts) {
    FaultyService pair;
    pair.expects_service = true;
    pair.strike(a, {.kind = Kind::exits, .after = 15 * s, .restart_delay = 25 * s});
    pair.run(30 * s);
    EXPECT_EQ(pair.shown(b).stay, Stay::short_outage);
    pair.run(2 * minute);
    EXPECT_EQ(pair.owner(), b);
}

TEST(Outages, ARecoveryThatWorksDoesNotCount) {
    FaultyService pair;
    pair.strike(a, {.kind = Kind::recovers, .after = 150 * s});
    pair.run(2 * minute);
    EXPECT_EQ(pair.shown(b).stay, Stay::progress);
    pair.run(minute);
    for (Intervention const seen : {Intervention::crashed, Intervention::restarting, Intervention::recovering}) pair.report(seen);
    pair.run(10 * minute);
    EXPECT_EQ(pair.moves(), 0);
    pair.report(Intervention::restarting);
    pair.run(65 * s);
    EXPECT_EQ(pair.owner(), b);
}

TEST(Outages, AWrittenRestartLimitKeepsItsRule) {
    FaultyService pair(configured([](Spec&, ResourceSpec& unit) { unit.written.restart = true; }));
    pair.strike(a, {.kind = Kind::never_answers});
    pair.run(170 * s);
    EXPECT_EQ(pair.moves(), 0);
}

TEST(Outages, TheOwnerKeepsTryingUntilTheStandbyIsAble) {
    FaultyService pair;
    pair.cluster.command(a, {.id = "1", .verb = Verb::pause, .target = "beta"});
    pair.strike(a, {.kind = Kind::crashes, .restart_delay = 10 * minute});
    pair.run(3 * minute);
    EXPECT_EQ(pair.shown(b).stay, Stay::no_standby);
    pair.cluster.command(a, {.id = "2", .verb = Verb::resume, .target = "beta"});
    pair.run(5 * s);
    EXPECT_TRUE(pair.is_served() && pair.owner() == b);
}

TEST(Outages, AGroupReturnsOnceWhenItStopsServingOnTheSecondNode) {
    FaultyService pair;
    for (NodeIndex const node : {b, a}) pair.strike(node, {.kind = Kind::crashes, .after = 10 * s});
    pair.run(5 * minute);
    ASSERT_TRUE(pair.owner() == b && pair.moves() == 1 && pair.shown(a).fault_follows);
    pair.strike(a, {});
    pair.strike(b, {.kind = Kind::cannot_start});
    pair.run(90 * s);
    EXPECT_TRUE(pair.is_served() && pair.owner() == a);
}

TEST(Outages, AChangeThatBothNodesHaveIsExcusedFor15Minutes) {
    FaultyService pair(with_files());
    fail_restart(pair);
    pair.run(3 * s);
    pair.cluster.observe(a, event::FilesCompared{.group = "web", .are_equal = true});
    pair.run(15 * minute - 10 * s);
    EXPECT_EQ(pair.shown(b).stay, Stay::shared_change);
    pair.run(75 * s);
    EXPECT_EQ(pair.owner(), b);
}

TEST(Outages, AChangeThatTheStandbyLacksIsNoExcuse) {
    FaultyService pair(with_files());
    pair.expects_service = true;
    fail_restart(pair);
    pair.run(55 * s);
    EXPECT_EQ(pair.moves(), 0);
    pair.run(minute);
}

TEST(Outages, AChangeIsNoExcuseAfterAnUpgrade) {
    FaultyService pair;
    pair.expects_service = true;
    fail_restart(pair, Intervention::broken_after_upgrade);
    pair.run(2 * minute);
}

TEST(Outages, AChangeIsNoExcuseForACrash) {
    FaultyService pair;
    pair.expects_service = true;
    pair.cluster.conditions.cannot_run[0].insert(server);
    pair.report(Intervention::broken);
    pair.run(2 * minute);
}

TEST(Outages, AHeldNeighbourKeepsTheGroupUntilItIsStarted) {
    FaultyService pair(
        configured([](Spec& spec, ResourceSpec& unit) { spec.groups[0].resources[1].attributes = unit.attributes; }));
    pair.report(Intervention::stopped, "web-data");
    pair.strike(a, {.kind = Kind::crashes, .restart_delay = 20 * minute});
    pair.run(5 * minute);
    EXPECT_EQ(pair.shown(b).stay, Stay::hold);
    pair.report(Intervention::none, "web-data");
    pair.run(65 * s);
    EXPECT_EQ(pair.owner(), b);
}

TEST(Outages, AGroupThatAnUpdateHasPinnedStaysWithItsData) {
    FaultyService pair;
    pair.cluster.command(a, {.id = "1", .verb = Verb::hold, .target = "web", .on = true});
    pair.run(5 * s);
    pair.strike(a, {.kind = Kind::never_answers});
    pair.run(5 * minute);
    EXPECT_EQ(pair.moves(), 0);
}

}  // namespace
}  // namespace clusterd::sim::outage_tests
