// The order in which a permit and an emergency stop take effect, and the states of the gate and the watchdog. The guard is a test
// double. The gate has an invalid table name, so it fails before it reaches the kernel; tests/lab covers a real one.
#include "clusterd/programs/worker/permit/enforcement.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "tests/unit/quorum/queue_loop.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

struct RecordingGuard : GuardClient {
    explicit RecordingGuard(std::vector<std::string>& to) : calls(to) {}
    Result<Done> emergency_stop() override { return stop_result; }
    void permit_began() override { calls.emplace_back("guard woken"); }
    void watchdog(std::string const& path, int) override { calls.push_back("arm " + path); }

    std::vector<std::string>& calls;
    Result<Done> stop_result = Done{};
};

class EnforcementTest : public testing::Test {
protected:
    static GateOptions unusable_gate() {
        GateOptions options;
        options.table = "not a name";
        return options;
    }
    Enforcement::Callbacks callbacks() {
        Enforcement::Callbacks all;
        all.permit_to_hosts = [this](effect::Permit const&) {
            calls.emplace_back("hosts");
            permit_in_memory = shared.permit_end_ns;
        };
        all.use_address_lifetimes = [this](bool needed) { calls.emplace_back(needed ? "lifetimes" : "gate"); };
        all.cancel_waiting_starts = [this] { calls.emplace_back("cancel starts"); };
        all.addresses_closed = [this] { calls.emplace_back("closed"); };
        all.stopped = [this](event::EmergencyStopped const& result) { results.push_back(result.proven); };
        all.record = [this](effect::RecordEvent const& event) { codes.push_back(event.code); };
        return all;
    }
    Instant in_hours(int hours) const { return loop.now().mono + std::chrono::hours(hours); }
    void report_watchdog(std::string const& device, int seconds) {
        GuardEvent result;
        result.device = device;
        result.seconds = seconds;
        enforcement.watchdog().guard_reported(result);
    }
    void want_watchdog(std::string const& device) {
        WatchdogSpec wanted;
        wanted.device = device;
        enforcement.watchdog().configure(wanted);
    }

    QueueLoop loop;
    std::vector<std::string> calls;
    std::vector<bool> results;
    std::vector<ReasonCode> codes;
    std::int64_t permit_in_memory = -1;  // At the moment when the agent hosts got the permit.
    guard::Shared shared;
    RecordingGuard fake_guard{calls};
    Enforcement enforcement{loop, fake_guard, &shared, unusable_gate(), callbacks()};
};

TEST_F(EnforcementTest, TheGuardHasThePermitBeforeTheAgentHosts) {
    Instant const end = in_hours(1);
    enforcement.set_permit(end);
    EXPECT_THAT(calls, ElementsAre("guard woken", "hosts"));
    EXPECT_EQ(permit_in_memory, end.ns);
    enforcement.set_permit(long_ago);
    EXPECT_EQ(permit_in_memory, 0);
    EXPECT_FALSE(enforcement.has_permit(loop.now().mono));
}

TEST_F(EnforcementTest, AShorterPermitWakesTheGuardButARenewalDoesNot) {
    enforcement.set_permit(in_hours(2));
    calls.clear();
    enforcement.set_permit(in_hours(3));
    EXPECT_THAT(calls, ElementsAre("hosts"));
    enforcement.set_permit(in_hours(1));
    EXPECT_THAT(calls, ElementsAre("hosts", "guard woken", "hosts"));
}

TEST_F(EnforcementTest, ARequestedStopClosesEverythingAtOnceAndIsReportedOnce) {
    shared.emergency_begun_ns = 5;
    shared.emergency_done_ns = 6;
    enforcement.begin_emergency_stop();
    EXPECT_THAT(calls, ElementsAre("cancel starts", "closed"));
    EXPECT_TRUE(enforcement.is_stopping());
    ASSERT_TRUE(loop.run_until([&] { return !enforcement.is_stopping(); }));
    enforcement.guard_reported_stop(true, "");
    EXPECT_THAT(results, ElementsAre(true));
}

TEST_F(EnforcementTest, LeftoversAreReportedAndSoIsTheirEnd) {
    shared.emergency_begun_ns = 5;
    fake_guard.stop_result = Error{"process 7 is still there"};
    enforcement.begin_emergency_stop();
    ASSERT_TRUE(loop.run_until([&] { return !results.empty(); }));
    EXPECT_TRUE(enforcement.has_leftovers());
    shared.emergency_done_ns = 6;
    enforcement.guard_reported_stop(true, "");
    EXPECT_THAT(results, ElementsAre(false, true));
    EXPECT_FALSE(enforcement.has_leftovers());
}

// A worker that was frozen requests a stop before it reads the reports of the stop that the guard has completed meanwhile.
TEST_F(EnforcementTest, AnOldReportOfLeftoversDoesNotHideTheEndOfTheRequestedStop) {
    enforcement.begin_emergency_stop();
    shared.emergency_done_ns = 6;
    shared.emergency_begun_ns = 7;
    enforcement.guard_reported_stop(false, "mount of nfs");
    enforcement.guard_reported_stop(true, "");
    shared.emergency_done_ns = 8;
    while (loop.waiting() == 0) sched_yield();  // The response is handled before the last notification.
    ASSERT_TRUE(loop.run_until([&] { return loop.waiting() == 0; }));
    enforcement.guard_reported_stop(true, "");
    EXPECT_THAT(results, ElementsAre(false, true));
    EXPECT_FALSE(enforcement.has_leftovers());
}

TEST_F(EnforcementTest, TheEndOfAStopIsNotReportedWhileANewerOneRuns) {
    shared.emergency_done_ns = 6;
    shared.emergency_begun_ns = 7;
    enforcement.guard_reported_stop(true, "");
    EXPECT_THAT(results, IsEmpty());
}

TEST_F(EnforcementTest, WithoutAGateAShortPermitAllowsNoAddress) {
    enforcement.require_gate(std::chrono::milliseconds(2999));
    EXPECT_THAT(enforcement.address_refusal(), testing::HasSubstr("Install nftables"));
    EXPECT_THAT(calls, IsEmpty());
}

TEST_F(EnforcementTest, WithoutAGateALongPermitUsesLifetimesAndWarnsOnce) {
    enforcement.require_gate(std::chrono::seconds(3));
    enforcement.require_gate(std::chrono::seconds(3));
    EXPECT_EQ(enforcement.address_refusal(), "");
    EXPECT_THAT(calls, ElementsAre("lifetimes"));
    EXPECT_THAT(codes, ElementsAre(ReasonCode::gate_unavailable));
}

TEST_F(EnforcementTest, OnlyTheResultForTheWantedWatchdogCounts) {
    Watchdog const& watchdog = enforcement.watchdog();
    want_watchdog("first");
    want_watchdog("second");
    want_watchdog("second");
    EXPECT_THAT(calls, ElementsAre("arm first", "arm second"));
    report_watchdog("first", 10);
    EXPECT_EQ(watchdog.state(), Watchdog::State::arming);
    report_watchdog("second", 0);
    EXPECT_EQ(watchdog.state(), Watchdog::State::failed);
    EXPECT_THAT(codes, ElementsAre(ReasonCode::watchdog_not_armed));
    report_watchdog("second", 10);
    EXPECT_EQ(watchdog.state(), Watchdog::State::armed);
    EXPECT_EQ(watchdog.problem(), "");
}

}  // namespace
}  // namespace clusterd
