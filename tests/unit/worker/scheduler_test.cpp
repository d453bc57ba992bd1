// Tasks run at their intervals and triggers, and heavy ones wait for each other and for a failover, but never for long.
#include "clusterd/duties/scheduler.hpp"

#include "tests/unit/worker/still_loop.hpp"

#include <gtest/gtest.h>

namespace clusterd {
namespace {

using namespace std::chrono_literals;

struct CountedTask {
    CountedTask(Scheduler& scheduler, ScheduledTask::Options options) : task(scheduler, options, [this] { ++runs; }) {}
    int runs = 0;
    ScheduledTask task;
};

class SchedulerTest : public testing::Test {
protected:
    StillLoop loop;
    Scheduler scheduler{loop};
};

TEST_F(SchedulerTest, RegularRunsShareAMomentAndAreNeverLate) {
    CountedTask first(scheduler, {.interval = 20s});
    loop.pass(3s);
    CountedTask second(scheduler, {.interval = 20s});
    loop.pass(16s);
    EXPECT_EQ(first.runs + second.runs, 0);
    loop.pass(1s);
    EXPECT_EQ(first.runs + second.runs, 2);
    loop.pass(100s);
    first.task.finish();
    loop.pass(20s);
    EXPECT_EQ(first.runs, 2);
    EXPECT_EQ(second.runs, 1);
}

TEST_F(SchedulerTest, TriggersAreMergedAndOneDuringARunIsKept) {
    CountedTask counted(scheduler, {});
    counted.task.run_within(1s);
    counted.task.run_within(5s);
    loop.pass(1s);
    EXPECT_EQ(counted.runs, 1);
    counted.task.run_within(0s);
    loop.pass(1min);
    EXPECT_EQ(counted.runs, 1);
    for (int round = 0; round < 2; ++round) {
        counted.task.finish();
        loop.pass(1min);
        EXPECT_EQ(counted.runs, 2);
    }
    counted.task.run_within(1s);
    counted.task.postpone();
    loop.pass(1min);
    EXPECT_EQ(counted.runs, 2);
}

TEST_F(SchedulerTest, AHeavyTaskWaitsForAnotherButNotForEver) {
    CountedTask first(scheduler, {.is_heavy = true}), second(scheduler, {.is_heavy = true}), light(scheduler, {});
    for (CountedTask* const each : {&first, &second, &light}) each->task.run_within(0s);
    loop.pass(10s);
    EXPECT_EQ(second.runs, 0);
    EXPECT_EQ(light.runs, 1);
    first.task.finish();
    first.task.run_within(1s);
    loop.pass(Scheduler::longest_wait - 1s);
    EXPECT_EQ(second.runs, 1);
    EXPECT_EQ(first.runs, 1);
    loop.pass(1s);
    EXPECT_EQ(first.runs, 2);
}

TEST_F(SchedulerTest, AHeavyTaskWaitsWhileAResourceStarts) {
    CountedTask heavy(scheduler, {.is_heavy = true});
    heavy.task.run_within(1s);
    scheduler.before(effect::ResourceAction{ActionKind::start, "web", 7});
    loop.pass(10s);
    EXPECT_EQ(heavy.runs, 0);
    scheduler.see(event::ResourceChanged{"web", 7, ResourceState::online, ""});
    loop.pass(1s);
    EXPECT_EQ(heavy.runs, 1);
}

TEST_F(SchedulerTest, RunChecksWaitsForAFreshRunOfEachCheck) {
    CountedTask check(scheduler, {.is_check = true}), other(scheduler, {});
    auto removed = std::make_unique<CountedTask>(scheduler, ScheduledTask::Options{.is_check = true});
    check.task.run_within(0s);
    loop.pass(1s);
    int answers = 0;
    scheduler.run_checks([&answers] { ++answers; });
    check.task.finish();
    removed.reset();
    loop.pass(1s);
    EXPECT_EQ(answers, 0);
    EXPECT_TRUE(check.task.is_awaited());
    check.task.finish();
    loop.pass(1s);
    EXPECT_EQ(answers, 1);
    EXPECT_EQ(other.runs, 0);
}

}  // namespace
}  // namespace clusterd
