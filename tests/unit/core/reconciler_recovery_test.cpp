// Start periods of health checks, the pace of retries, and when a repair must not happen.
#include "tests/unit/core/policy_world.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::policy {
namespace {

Spec slowly_starting_web() {
    Spec s = checked_web(2, 0);
    for (HealthSpec& check : spec_of(s, "server").health) check.start_period = 30s;
    spec_of(s, "ip").repairable = true;
    return s;
}

void fail_checks_for(Bench& bench, Duration duration) {
    for (Duration const until = bench.elapsed + duration; bench.elapsed < until; bench.pass(1s))
        bench.check("server", Health::failed);
}

TEST(StartPeriods, FailuresDoNotCountUntilTheCheckHasPassedOnce) {
    Bench bench(slowly_starting_web());
    bench.settle();
    fail_checks_for(bench, 6s);
    EXPECT_EQ(bench.times("start server"), 1);
    EXPECT_EQ(bench.of("server").health, Health::degraded);
    EXPECT_THAT(bench.of("server").message, testing::StartsWith("starting; check http has not passed yet"));
    bench.check("server", Health::ok);
    fail_checks_for(bench, 2s);
    EXPECT_EQ(bench.times("start server"), 2);
}

TEST(StartPeriods, ARestartThatDidNotHelpIsNotRepeated) {
    Bench bench(slowly_starting_web());
    bench.settle();
    fail_checks_for(bench, 33s);
    EXPECT_EQ(bench.times("start server"), 2);
    EXPECT_TRUE(bench.report().failed_groups.empty());
    fail_checks_for(bench, 33s);
    EXPECT_EQ(bench.times("start server"), 2);
    EXPECT_EQ(bench.report().failed_groups.at("web"), "server");
}

TEST(StartPeriods, IsShorterAfterTheCheckItselfCausedTheRestartButNotAfterACrash) {
    for (bool const crash : {false, true}) {
        Spec s = slowly_starting_web();
        spec_of(s, "server").health[0].start_period_adapts = true;
        Bench bench(s);
        bench.settle();
        bench.pass(6s);
        bench.check("server", Health::ok);
        if (crash) bench.breaks("server");
        fail_checks_for(bench, 18s);
        EXPECT_EQ(bench.times("start server"), 2);
        EXPECT_TRUE(bench.report().failed_groups.empty());
        fail_checks_for(bench, 6s);
        EXPECT_EQ(bench.report().failed_groups.empty(), crash);
    }
}

TEST(StartPeriods, LeadToAFailoverEvenIfTheRestartHasLeftItsWindow) {
    Spec s = slowly_starting_web();
    spec_of(s, "server").restart.period = 10s;
    Bench bench(s);
    bench.settle();
    fail_checks_for(bench, 66s);
    EXPECT_EQ(bench.report().failed_groups.size(), 1U);
}

TEST(StartPeriods, DoesNotApplyToWhatWasFoundRunning) {
    Bench bench(slowly_starting_web());
    for (char const* name : {"disk", "data", "ip", "server", "docs"}) bench.truth[name] = ResourceState::online;
    bench.settle();
    fail_checks_for(bench, 2s);
    EXPECT_EQ(bench.times("start server"), 1);
}

TEST(CutOff, ChecksDoNotCountWhileTheAddressHasNoCarrier) {
    Bench bench(slowly_starting_web());
    bench.settle();
    bench.check("server", Health::ok);
    Effects out;
    bench.reconciler.on_changed(bench.now(), {"ip", 0, ResourceState::online, "", true, "no carrier"}, out);
    fail_checks_for(bench, 60s);
    EXPECT_EQ(bench.times("start server"), 1);
    bench.tell("ip", 0, ResourceState::online);
    fail_checks_for(bench, 2s);
    EXPECT_EQ(bench.times("start server"), 2);
}

TEST(Retries, StayFrequentAndAreNotAllLogged) {
    Spec s = web_spec();
    spec_of(s, "server").retry_after = 2s;
    spec_of(s, "server").retry_at_most = 15s;
    Bench bench(s);
    bench.breaks_at_start.insert("server");
    for (int second = 0; second < 600; ++second) bench.pass(1s);
    EXPECT_LT(bench.events.size(), 15U);
    bench.breaks_at_start.clear();
    bench.pass(15s);
    EXPECT_TRUE(bench.all_online());
}

TEST(Leftovers, AreCleanedUpWithoutCountingARestart) {
    Bench bench(web_spec());
    bench.truth["server"] = ResourceState::failed;
    bench.slow.insert("server");
    bench.settle();
    bench.slow.clear();
    bench.settle();
    EXPECT_EQ(bench.times("stop server"), 1);
    EXPECT_TRUE(bench.all_online());
    EXPECT_EQ(bench.of("server").restarts_in_window, 0);
}

TEST(Leftovers, OfAnEmergencyStopCostNoRestart) {
    Bench bench(spec_of({group("web", {resource("unit")})}));
    bench.settle();
    bench.truth["unit"] = ResourceState::failed;
    bench.forget("the permit ended");
    EXPECT_FALSE(bench.reconciler.may_be_running("unit"));
    bench.settle();
    EXPECT_TRUE(bench.all_online());
    EXPECT_TRUE(bench.reconciler.may_be_running("unit"));
    EXPECT_EQ(bench.of("unit").restarts_in_window, 0);
}

TEST(NoRepair, WithoutTheRightToStart) {
    Bench bench(slowly_starting_web());
    bench.settle();
    bench.rights.may_start = false;
    bench.breaks("ip");
    bench.pass(1s);
    EXPECT_EQ(bench.times("start ip"), 1);
    bench.rights.may_start = true;
    bench.settle();
    EXPECT_EQ(bench.times("start ip"), 2);
    EXPECT_EQ(bench.times("stop server"), 0);
}

TEST(NoRepair, OnceTheGroupMoves) {
    Bench bench(slowly_starting_web());
    bench.settle();
    bench.breaks("ip");
    bench.web().draining_to = b;
    bench.decide();
    EXPECT_EQ(bench.times("start ip"), 1);
    EXPECT_TRUE(bench.of("ip").stopped);
}

TEST(NoRepair, DuringMaintenance) {
    Bench bench(slowly_starting_web());
    bench.settle();
    bench.web().maintenance_until = maintenance_without_end;
    bench.decide();
    bench.breaks("ip");
    bench.settle();
    EXPECT_EQ(bench.times("start ip"), 1);
    EXPECT_EQ(bench.state("ip"), ResourceState::failed);
}

}  // namespace
}  // namespace clusterd::policy
