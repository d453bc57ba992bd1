#include "tests/guard/world.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>
#include <fstream>

namespace clusterd::guard_test {
namespace {

// "web" and "mail" are frozen, and "disk" has been killed.
class Freeze : public testing::Test {
public:
    void SetUp() override {
        if (!is_root()) GTEST_SKIP() << "cgroups need root";
        world.start();
        worker = world.worker();
        worker->guard->ready();
        if ((worker->shared->granted & guard::granted_cgroup) == 0) GTEST_SKIP() << "the guard has no cgroup here";
        ChildPtr const agent = world.agent(*worker);
        grant(*worker, 100s);
        for (char const* const name : {"web", "mail", "disk"}) ASSERT_TRUE(agent->guard->spawn(world.sleeper(name, "main", true)));
        web = world.pid_in("web-main");
        orphan = world.pid_in("web-main-daemon");
        mail = world.pid_in("mail-main");
        pid_t const disk = world.pid_in("disk-main");
        worker->guard->may_freeze({"web", "mail"});
        ASSERT_TRUE(worker->guard->emergency_stop());
        worker->shared->permit_end_ns = 0;
        ASSERT_TRUE(worker->guard->emergency_stop());
        EXPECT_FALSE(alive(disk));
        ASSERT_TRUE(is_frozen(web) && is_frozen(orphan) && is_frozen(mail));
    }

    static std::string control_of(pid_t pid) {
        std::string const cgroups = text_of("/proc/" + std::to_string(pid) + "/cgroup");
        std::size_t const begin = cgroups.rfind("0::") + 3;
        std::string const file = cgroups.substr(begin, cgroups.find('\n', begin) - begin) + "/cgroup.freeze";
        return (text_of("/sys/fs/cgroup" + file).empty() ? "/sys/fs/cgroup/unified" : "/sys/fs/cgroup") + file;
    }
    static bool is_frozen(pid_t pid) { return alive(pid) && text_of(control_of(pid)).starts_with('1'); }
    [[nodiscard]] bool all_end() const {
        return until([this] { return !alive(web) && !alive(orphan) && !alive(mail); });
    }

    World world;
    ChildPtr worker;
    pid_t web = 0, orphan = 0, mail = 0;
};

TEST_F(Freeze, AThawNeedsAPermit) {
    worker->guard->thaw();
    ChildPtr const agent = world.agent(*worker);
    EXPECT_TRUE(is_frozen(web));
    grant(*worker, 100s);
    EXPECT_THAT(agent->guard->spawn(world.sleeper("web", "second")).error(), testing::HasSubstr("frozen"));
    worker->guard->thaw();
    EXPECT_TRUE(until([this] { return !is_frozen(web) && !is_frozen(mail); }));
    EXPECT_TRUE(alive(web) && alive(orphan) && alive(mail));
    EXPECT_EQ(agent->guard->processes("web")->at(0).pid, web);
}

TEST_F(Freeze, WhatTheWorkerDropsIsKilledAndCanStartAgain) {
    worker->guard->may_freeze({"mail"});
    EXPECT_TRUE(until([this] { return !alive(web) && !alive(orphan); }));
    ASSERT_TRUE(worker->guard->emergency_stop());
    EXPECT_TRUE(is_frozen(mail));
    ChildPtr const agent = world.agent(*worker);
    grant(*worker, 100s);
    ASSERT_TRUE(agent->guard->spawn(world.sleeper("web", "second")));
    EXPECT_FALSE(is_frozen(world.pid_in("web-second")));
}

TEST_F(Freeze, TheWorkersDeathKills) {
    ::kill(worker->pid, SIGKILL);
    EXPECT_TRUE(all_end());
}

TEST_F(Freeze, AThawByAnotherProgramKills) {
    std::ofstream(control_of(web)) << "0";
    EXPECT_TRUE(all_end());
}

TEST_F(Freeze, TheNextGuardKillsWhatADeadOneHasLeft) {
    world.signal(SIGKILL);
    world.wait_exit();
    world.start();
    EXPECT_TRUE(all_end());
}

}  // namespace
}  // namespace clusterd::guard_test
