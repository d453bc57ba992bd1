// A unit that the guard has frozen. The test plays systemd and cron.
#include "tests/guard/world.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sys/wait.h>
#include <unistd.h>
#include <csignal>
#include <filesystem>
#include <fstream>

namespace clusterd::guard_test {
namespace {

class FrozenUnit : public testing::Test {
public:
    void SetUp() override {
        std::error_code error;
        if (!is_root() || access((mount + "/cgroup.procs").c_str(), W_OK) != 0) GTEST_SKIP() << "a writable cgroup v2 is needed";
        std::filesystem::create_directories(mount + unit + "/own", error);
        world.start();
        worker = world.worker();
        worker->guard->ready();
        ChildPtr const agent = world.agent(*worker);
        grant(*worker, 100s);
        ASSERT_TRUE(agent->guard->own_cgroup("jobs", unit, true));
        std::filesystem::create_directories(world.dir + "/run/units/jobs");
        std::ofstream(marker()) << "held\n";
        main = start_in(unit);
        delegated = start_in(unit + "/own");
    }

    void TearDown() override {
        for (pid_t const each : started) {
            kill(each, SIGKILL);
            waitpid(each, nullptr, 0);
        }
        for (std::string const& each : {unit + "/own/frozen-by-clusterd", unit + "/own", unit + "/frozen-by-clusterd", unit, slice})
            until([&] { return rmdir((mount + each).c_str()) == 0 || errno != EBUSY; });
    }

    pid_t start(std::vector<char const*> arguments) {
        arguments.push_back(nullptr);
        pid_t const pid = fork();
        if (pid == 0) {
            execvp(arguments[0], const_cast<char* const*>(arguments.data()));
            _exit(1);
        }
        started.push_back(pid);
        return pid;
    }

    pid_t start_in(std::string const& cgroup) {
        pid_t const pid = start({"sleep", "1000"});
        std::ofstream(mount + cgroup + "/cgroup.procs") << pid << std::flush;
        return pid;
    }

    // Returns the job's child, which has an empty environment.
    pid_t start_cron_job(std::string const& of_group) {
        std::string const variable = "CLUSTERD_CRON=" + of_group;
        std::string const shell =
            std::to_string(start({"env", "-i", variable.c_str(), "/bin/sh", "-c", "env -i /bin/sleep 1000; :"}));
        pid_t child = 0;
        EXPECT_TRUE(until([&] {
            std::ifstream("/proc/" + shell + "/task/" + shell + "/children") >> child;
            return text_of("/proc/" + std::to_string(child) + "/comm") == "sleep\n";
        }));
        if (child > 0) started.push_back(child);
        return child;
    }

    void lose_permit() const {
        worker->shared->permit_end_ns = 0;
        ASSERT_TRUE(worker->guard->emergency_stop());
    }

    void freeze() const {
        worker->guard->may_freeze({"jobs"});
        ASSERT_TRUE(worker->guard->emergency_stop());
        lose_permit();
        ASSERT_TRUE(until([this] { return text_of(mount + unit + "/cgroup.freeze") == "0\n"; }));
    }

    static std::string cgroup_of(pid_t pid) {
        std::string const cgroups = text_of("/proc/" + std::to_string(pid) + "/cgroup");
        std::size_t const begin = cgroups.rfind("0::") + 3;
        return cgroups.substr(begin, cgroups.find('\n', begin) - begin);
    }
    [[nodiscard]] bool is_frozen(pid_t pid) const {
        return alive(pid) && text_of(mount + cgroup_of(pid) + "/cgroup.events").contains("frozen 1");
    }
    [[nodiscard]] std::string marker() const { return world.dir + "/run/units/jobs/started"; }

    std::string const mount = access("/sys/fs/cgroup/unified", F_OK) == 0 ? "/sys/fs/cgroup/unified" : "/sys/fs/cgroup";
    std::string const group = "test" + std::to_string(getpid()), slice = "/" + group + ".slice";
    std::string const unit = slice + "/clusterd-cron@" + group + ".service";
    World world;
    ChildPtr worker;
    pid_t main = 0, delegated = 0;
    std::vector<pid_t> started;
};

TEST_F(FrozenUnit, ItsOwnCgroupIsNotFrozenButItsProcessesAre) {
    freeze();
    EXPECT_TRUE(until([this] { return is_frozen(main) && is_frozen(delegated); }));
    pid_t const command = start_in(unit);
    EXPECT_TRUE(until([command] { return !alive(command); }));
    EXPECT_TRUE(is_frozen(main) && is_frozen(delegated));
}

TEST_F(FrozenUnit, TheThawPutsProcessesAndMarkerBack) {
    freeze();
    std::string const list = world.dir + "/run/frozen";
    EXPECT_FALSE(std::filesystem::exists(marker()));
    EXPECT_THAT(text_of(list), testing::HasSubstr(unit));
    grant(*worker, 100s);
    worker->guard->thaw();
    EXPECT_TRUE(until([&] { return !std::filesystem::exists(list); }));
    EXPECT_EQ(text_of(marker()), "held\n");
    EXPECT_TRUE(until([this] { return !is_frozen(main) && !is_frozen(delegated); }));
    EXPECT_EQ(cgroup_of(main), unit);
    EXPECT_EQ(cgroup_of(delegated), unit + "/own");
}

TEST_F(FrozenUnit, AThawByAnotherProgramKills) {
    freeze();
    std::ofstream(mount + cgroup_of(delegated) + "/cgroup.freeze") << "0";
    EXPECT_TRUE(until([this] { return !alive(main) && !alive(delegated); }));
    EXPECT_FALSE(std::filesystem::exists(marker()));
}

TEST_F(FrozenUnit, OnlyItsOwnCronJobsAreFrozenWithIt) {
    pid_t const own = start_cron_job(group), other = start_cron_job(group + "x");
    freeze();
    EXPECT_TRUE(until([&] { return is_frozen(own); }));
    worker->guard->may_freeze({});
    EXPECT_TRUE(until([own] { return !alive(own); }));
    EXPECT_TRUE(alive(other) && !is_frozen(other));
}

TEST_F(FrozenUnit, WithoutAFreezeItsCronJobsAreKilled) {
    pid_t const own = start_cron_job(group), other = start_cron_job(group + "x");
    lose_permit();
    EXPECT_TRUE(until([own] { return !alive(own); }));
    EXPECT_TRUE(alive(other));
}

TEST_F(FrozenUnit, TheNextGuardKillsTheCronJobsOfADeadOne) {
    pid_t const own = start_cron_job(group);
    world.signal(SIGKILL);
    world.wait_exit();
    world.start();
    EXPECT_TRUE(until([own] { return !alive(own); }));
}

}  // namespace
}  // namespace clusterd::guard_test
