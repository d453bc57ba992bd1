// What an update checks afterwards, and what it reports.
#include "model_pair.hpp"

#include <algorithm>

namespace clusterd::ops {
namespace {

using ::testing::HasSubstr;

class UpdateResult : public ::testing::Test, public ModelPair {
protected:
    void update_until(std::string const& act) {
        begin("update");
        for (int ticks = 0; ticks < 200 && std::ranges::count(acts, act) == 0; ++ticks) run(1);
    }
    void crash_once() {
        web().resources[0].restarts_until = {now.wall_ms + to_ms(spec.groups[0].resources[0].restart.period)};
        run();
    }
};

TEST_F(UpdateResult, TheOwnerGetsTheVersionsOfTheStandby) {
    update_until("move alpha");
    run();
    EXPECT_EQ(machines[0].installed_with, "the versions of beta");
    EXPECT_FALSE(machines[1].installed_with || record().tried_versions);
    EXPECT_EQ(record().next, "");
}

TEST_F(UpdateResult, AKeptBackPackageIsNotUpToDate) {
    results["fetch alpha"] = results["fetch beta"] = {State::done, "nothing"};
    machines[1].check.kept_back = {"nginx (phased)"};
    update_until("fetch alpha");
    run();
    EXPECT_EQ(record().message, "nothing was installed. Kept back on beta: nginx (phased)");
}

TEST_F(UpdateResult, WhatRemainsAfterTheRestartIsNamed) {
    update_until("reboot alpha");
    machines[0].check = {.different = {"nginx (2 and 1)"}, .replaced = {"sshd"}};
    run();
    EXPECT_EQ(record().message,
              "beta and alpha were updated. The versions on beta and alpha differ: nginx (2 and 1). "
              "Processes on alpha still run replaced code: sshd");
}

TEST_F(UpdateResult, ACrashOnTheUpdatedNodeKeepsTheOtherOneUnchanged) {
    update_until("drain alpha");
    crash_once();
    EXPECT_EQ(record().message, "app failed on beta and was restarted");
    EXPECT_EQ(record().updated, std::vector<std::string>{"beta"});
    EXPECT_EQ(owner(), 0U);
}

TEST_F(UpdateResult, ACrashAfterTheLastMoveIsNotDone) {
    update_until("move alpha");
    crash_once();
    EXPECT_EQ(record().state, State::stopped);
}

TEST_F(UpdateResult, ChecksThatAnOlderVersionDroppedAreNotClaimed) {
    update_until("drain alpha");
    record().checks.reset();
    record().tried_versions.reset();
    run();
    EXPECT_EQ(record().state, State::done);
    EXPECT_THAT(record().message, HasSubstr("The nodes were not compared"));
}

}  // namespace
}  // namespace clusterd::ops
