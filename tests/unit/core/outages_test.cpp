// Outages add up, and only positive evidence keeps a group beside a resource that does not serve.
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

TEST(Outages, AnyFaultOfBothNodesCostsAtMostTwoMoves) {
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

TEST(Outages, OlderDefaultsAndAWrittenRestartLimitKeepTheirRules) {
    for (ConfigPtr const &config : {configured([](Spec& spec, ResourceSpec&) { spec.defaults = Defaults::v0_5; }),
                                    configured([](Spec&, ResourceSpec& unit) { unit.written.restart = true; })}) {
        FaultyService pair(config);
        pair.strike(a, {.kind = Kind::never_answers});
        pair.run(170 * s);
        EXPECT_EQ(pair.moves(), 0);
    }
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
