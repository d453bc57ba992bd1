// The reconciler spreads the actions for many groups over several steps.
#include "tests/unit/core/policy_world.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace clusterd::policy {
namespace {

class SlicedActions : public testing::Test {
protected:
    SlicedActions() { bench.reconciler.limit_effects_per_slice(2); }

    static Spec six_groups() {
        std::vector<GroupSpec> groups;
        groups.reserve(6);
        for (int i = 0; i < 6; ++i) groups.push_back(group("g" + std::to_string(i), {resource("r" + std::to_string(i))}));
        return spec_of(std::move(groups));
    }

    // Follows the reconciler's wake-ups, as the worker does.
    void run_until_idle() {
        bench.settle();
        for (int steps = 0; steps < 100; ++steps) {
            Instant const next = bench.reconciler.next_wakeup(bench.now());
            if (next == forever) return;
            ASSERT_GT(next, bench.now().mono);
            bench.pass(next - bench.now().mono);
        }
        FAIL() << "the reconciler keeps asking for steps";
    }

    void probe_all() {
        bench.rights.may_start = false;
        run_until_idle();
        bench.elapsed += 1s;
        bench.rights.may_start = true;
    }

    Bench bench{six_groups()};
};

TEST_F(SlicedActions, AllRoundsOfOneStepShareTheLimit) {
    bench.reconcile();
    bench.reconcile();
    EXPECT_EQ(bench.pending.size(), 2U);
    EXPECT_EQ(bench.reconciler.next_wakeup(bench.now()), bench.now().mono + 1ms);
}

TEST_F(SlicedActions, EachLaterStepKeepsToTheLimit) {
    for (std::size_t const expected : {2U, 4U, 6U}) {
        bench.reconcile();
        EXPECT_EQ(bench.pending.size(), expected);
        bench.elapsed += 1ms;
    }
}

TEST_F(SlicedActions, EveryResourceIsProbedAndStartedOnce) {
    run_until_idle();
    EXPECT_TRUE(bench.all_online());
    EXPECT_EQ(bench.log.size(), 6U);
    for (auto const& [name, count] : bench.probes) EXPECT_EQ(count, 1) << name;
}

TEST_F(SlicedActions, APostponedStartNeedsTheRightsOfItsOwnStep) {
    probe_all();
    bench.reconcile();
    EXPECT_EQ(bench.done(), (std::vector<std::string>{"start r0", "start r1"}));
    bench.rights.may_start = false;
    run_until_idle();
    EXPECT_TRUE(bench.done().empty());
}

TEST_F(SlicedActions, APostponedStartFollowsTheNewestDecision) {
    probe_all();
    bench.reconcile();
    bench.decision.groups.at("g5").owner = b;
    ++bench.decision.id.index;
    run_until_idle();
    EXPECT_EQ(bench.times("start r4"), 1);
    EXPECT_EQ(bench.times("start r5"), 0);
}

TEST_F(SlicedActions, AResourceWhoseStopIsPostponedIsNotReportedAsStopped) {
    run_until_idle();
    bench.elapsed += 1s;
    for (auto& [name, decided] : bench.decision.groups) decided.draining_to = b;
    bench.decide();
    EXPECT_TRUE(bench.of("r0").stopped);
    EXPECT_FALSE(bench.of("r5").stopped);
    run_until_idle();
    EXPECT_TRUE(bench.of("r5").stopped);
}

TEST_F(SlicedActions, WithoutAPermitNoStopIsPostponed) {
    run_until_idle();
    bench.elapsed += 1s;
    bench.rights.may_run = bench.rights.may_start = false;
    bench.reconcile();
    ASSERT_EQ(bench.pending.size(), 6U);
    for (auto const& action : bench.pending) EXPECT_EQ(action.kind, ActionKind::stop);
}

TEST_F(SlicedActions, AfterAnIncompleteEmergencyStopNoProbeIsPostponed) {
    run_until_idle();
    bench.rights.may_run = bench.rights.may_start = false;
    Effects out;
    bench.reconciler.forget_states(bench.now(), false, "a process survived", out);
    bench.reconcile();
    EXPECT_EQ(bench.pending.size(), 6U);
}

// The agent host's last known state is "offline" while a start that the previous worker ordered is in progress.
TEST_F(SlicedActions, AnUnaskedStateDoesNotReplaceAPostponedProbe) {
    bench.truth["r5"] = ResourceState::online;
    bench.reconcile();
    bench.tell("r5", 0, ResourceState::offline);
    EXPECT_FALSE(bench.of("r5").stopped);
    run_until_idle();
    EXPECT_EQ(bench.state("r5"), ResourceState::online);
    EXPECT_EQ(bench.times("start r5"), 0);
}

TEST_F(SlicedActions, ANewConfigurationMayDropPostponedGroups) {
    bench.reconcile();
    bench.spec.groups.resize(3);
    bench.reconciler.configure(bench.spec, bench.now());
    run_until_idle();
    EXPECT_TRUE(bench.all_online());
    EXPECT_EQ(bench.log.size(), 3U);
}

}  // namespace
}  // namespace clusterd::policy
