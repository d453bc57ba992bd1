// When the guard feeds the machine's watchdog device, and when not. The device is a stand-in (fake_watchdog.cpp): that a real one resets is
// the kernel's business.
#include "tests/guard/world.hpp"
#include "tests/paths.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <algorithm>
#include <atomic>
#include <fstream>
#include <thread>

namespace clusterd::guard_test {
namespace {

using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;

pid_t child_called(std::string const& name, pid_t parent) {
    std::ifstream children("/proc/" + std::to_string(parent) + "/task/" + std::to_string(parent) + "/children");
    for (pid_t pid = 0; children >> pid;)
        if (text_of("/proc/" + std::to_string(pid) + "/comm") == name + "\n") return pid;
    return 0;
}

class WatchdogDevice : public testing::Test {
protected:
    void SetUp() override {
        device_ = world.dir + "/watchdog";
        std::ofstream(device_) << "";
        hardware_ = open((device_ + ".hangs").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    }
    void TearDown() override { close(hardware_); }
    void start(int least = 1, std::string const& kind = "") {
        world.start({{"LD_PRELOAD", binary_dir() + "/bin/lab-watchdog.so"}, {"FAKE_WATCHDOG", device_}, {"FAKE_WATCHDOG_MIN", std::to_string(least)}, {"FAKE_WATCHDOG_KIND", kind}});
        worker = world.worker();
    }
    std::ptrdiff_t fed() const {
        std::string const all = text_of(device_);
        return std::count(all.begin(), all.end(), 'k');
    }
    // Its time-out, or why it isn't armed.
    static Result<int> arm(Child& by, std::string const& device, int seconds) {
        by.guard->watchdog(device, seconds);
        GuardEvent const e = by.wait_event(GuardEvent::Kind::watchdog_armed);
        EXPECT_EQ(e.device, device);
        return e.seconds > 0 ? Result<int>(e.seconds) : Error{e.message};
    }
    // Fed `times` more from now on.
    bool is_fed(int times = 3) const {
        auto const before = fed();
        return until([&] { return fed() >= before + times; });
    }
    // Its driver waits for the hardware.
    void hangs(bool on) {
        if (on) flock(hardware_, LOCK_EX);
        else flock(hardware_, LOCK_UN);
    }
    // Several paces without, but for what was ordered before.
    bool is_not_fed(int ordered) const {
        auto const before = fed();
        std::this_thread::sleep_for(1000ms);  // what doesn't happen can't be waited for
        return fed() <= before + ordered;
    }

    World world;
    ChildPtr worker;
    std::string device_;
    int hardware_ = -1;
};

TEST_F(WatchdogDevice, IsFedAndDisarmedByACleanEnd) {
    start();
    EXPECT_EQ(child_called("clusterd-feeder", world.pid), 0) << "nobody has it who wasn't told to";
    auto const armed = arm(*worker, device_, 1);
    ASSERT_TRUE(armed) << armed.error();
    EXPECT_EQ(*armed, 1);
    EXPECT_TRUE(is_fed()) << "without a permit nothing runs: that is no reason to be reset";
    grant(*worker, 100s);
    EXPECT_TRUE(is_fed());
    EXPECT_TRUE(*arm(*worker, device_, 1) == 1);
    auto const agent = world.agent(*worker);
    world.signal(SIGTERM);
    worker->wait_event(GuardEvent::Kind::leave);
    worker->shared->idle = 1;
    worker->shared->permit_end_ns = 0;  // given up
    worker->guard->left();
    worker->order("exit 0");
    EXPECT_EQ(world.wait_exit(), 0);
    EXPECT_THAT(text_of(device_), EndsWith("V"));
    EXPECT_THAT(world.log(), Not(HasSubstr("is not fed until"))) << "agents that end in time are no reason for an alarm";
}

TEST_F(WatchdogDevice, GoesOnWhenTheWorkerDiesAndTheGuardRenewsItself) {
    start();
    ASSERT_TRUE(arm(*worker, device_, 1));
    grant(*worker, 100s);
    kill(worker->pid, SIGKILL);
    auto const second = world.worker();
    EXPECT_TRUE(is_fed());
    world.signal(SIGHUP);
    auto const third = world.worker();
    EXPECT_TRUE(third->resumed);
    EXPECT_TRUE(is_fed());
    EXPECT_EQ(*arm(*third, device_, 1), 1);
    EXPECT_THAT(text_of(device_), testing::Not(HasSubstr("V")));
    third->guard->watchdog("", 0);  // a configuration without one
    EXPECT_TRUE(until([&] { return text_of(device_).ends_with("V"); }));
}

TEST_F(WatchdogDevice, IsFedAgainOnceEverythingHasStopped) {
    start();
    ASSERT_TRUE(arm(*worker, device_, 1));
    grant(*worker, 100s);
    auto const agent = world.agent(*worker);
    ASSERT_TRUE(agent->guard->spawn(world.sleeper("web")));
    pid_t const web = world.pid_in("web-main");
    worker->shared->permit_end_ns = boot_ns() + 300'000'000;
    EXPECT_TRUE(until([&] { return !alive(web); }));
    EXPECT_TRUE(is_fed());
}

TEST_F(WatchdogDevice, AFrozenGuardDoesNotFeedIt) {
    start();
    ASSERT_TRUE(arm(*worker, device_, 1));
    grant(*worker, 100s);
    EXPECT_TRUE(is_fed());
    kill(world.pid, SIGSTOP);
    EXPECT_TRUE(is_not_fed(1));
    kill(world.pid, SIGCONT);
    EXPECT_TRUE(is_fed());
}

TEST_F(WatchdogDevice, AKilledGuardsIsFedByTheNextOneBeforeAnyWorkerIsThere) {
    start();
    ASSERT_TRUE(arm(*worker, device_, 1));
    EXPECT_TRUE(is_fed());
    kill(world.pid, SIGKILL);
    world.wait_exit();
    EXPECT_THAT(text_of(device_), testing::Not(HasSubstr("V"))) << "it ticks on";
    auto const before = fed();
    start();
    EXPECT_TRUE(until([&] { return fed() > before; }));
    EXPECT_TRUE(is_fed());
}

// A driver that waits for its hardware holds up whoever asks it, and nothing else: what runs is stopped at the permit's end all the same, and that is proven.
TEST_F(WatchdogDevice, ThatHangsKeepsNothingFromBeingStopped) {
    start();
    ASSERT_TRUE(arm(*worker, device_, 5));
    grant(*worker, 100s);
    auto const agent = world.agent(*worker);
    ASSERT_TRUE(agent->guard->spawn(world.sleeper("web")));
    pid_t const web = world.pid_in("web-main"), feeder = child_called("clusterd-feeder", world.pid);
    hangs(true);
    EXPECT_TRUE(until([&] { return world.log().find("could not be fed for") != std::string::npos; }));
    EXPECT_TRUE(alive(web));
    worker->shared->permit_end_ns = boot_ns() + 300'000'000;
    EXPECT_TRUE(until([&] { return !alive(web); }));
    EXPECT_TRUE(worker->wait_event(GuardEvent::Kind::emergency_done).proven);
    EXPECT_EQ(child_called("clusterd-feeder", world.pid), feeder) << "it runs nothing of a resource";
    hangs(false);
    EXPECT_TRUE(is_fed());
    EXPECT_THAT(world.log(), HasSubstr("responds again"));
}

// Also where it hangs from the first request on, and when it is no longer wanted.
TEST_F(WatchdogDevice, ThatHangsIsArmedAndDisarmedWhenItAnswers) {
    start();
    hangs(true);
    worker->guard->watchdog(device_, 1);
    auto const agent = world.agent(*worker);  // the guard answers
    EXPECT_FALSE(worker->has_event(GuardEvent::Kind::watchdog_armed));
    hangs(false);
    EXPECT_EQ(worker->wait_event(GuardEvent::Kind::watchdog_armed).seconds, 1);
    EXPECT_TRUE(is_fed());
    hangs(true);
    worker->guard->watchdog("", 0);
    EXPECT_EQ(*agent->guard->count("web"), 0);
    hangs(false);
    EXPECT_TRUE(until([&] { return text_of(device_).ends_with("V"); }));
}

TEST_F(WatchdogDevice, AFeederThatWasKilledHasASuccessor) {
    start();
    ASSERT_TRUE(arm(*worker, device_, 1));
    EXPECT_TRUE(is_fed());
    pid_t const feeder = child_called("clusterd-feeder", world.pid);
    ASSERT_GT(feeder, 0);
    kill(feeder, SIGKILL);
    EXPECT_TRUE(is_fed());
    EXPECT_NE(child_called("clusterd-feeder", world.pid), feeder);
}

TEST_F(WatchdogDevice, ThatDoesNotFitIsRefused) {
    start(60);
    auto const slow = arm(*worker, device_, 5);
    ASSERT_FALSE(slow);
    EXPECT_THAT(slow.error(), HasSubstr("can't be set to less than 60 s"));
    EXPECT_THAT(text_of(device_), EndsWith("V"));
    for (char const* bad : {"/nonexistent/watchdog", "relative", "/dev/null"}) EXPECT_FALSE(arm(*worker, bad, 5)) << bad;
    EXPECT_FALSE(arm(*worker, device_, 0));
}

TEST_F(WatchdogDevice, ThatRefusesShortTimeoutsGetsItsShortest) {
    start(3, "itco");
    auto const armed = arm(*worker, device_, 2);
    ASSERT_TRUE(armed) << armed.error();
    EXPECT_EQ(*armed, 3);
    EXPECT_TRUE(is_fed());
}

TEST_F(WatchdogDevice, TheAdviceNamesTheShortestTimeoutAndNotTheCurrentOne) {
    start(10, "itco");
    auto const armed = arm(*worker, device_, 2);
    ASSERT_FALSE(armed);
    EXPECT_THAT(armed.error(), HasSubstr("timeout=\"10s\""));
}

TEST_F(WatchdogDevice, WithNoWayOutIsFedWhateverItsTimeoutAndWarnedAbout) {
    start(60, "nowayout");
    worker->guard->watchdog(device_, 5);
    GuardEvent const armed = worker->wait_event(GuardEvent::Kind::watchdog_armed);
    EXPECT_EQ(armed.seconds, 60);
    EXPECT_THAT(armed.message, HasSubstr("stopping clusterd resets this machine"));
    EXPECT_TRUE(is_fed());
}

TEST_F(WatchdogDevice, WithoutMagicCloseIsWarnedToStopWithClusterd) {
    start(1, "no-magic-close");
    worker->guard->watchdog(device_, 5);
    EXPECT_THAT(worker->wait_event(GuardEvent::Kind::watchdog_armed).message, HasSubstr("the watchdog stops when clusterd is killed"));
}

// What can't be stopped: a cgroup into which something is put again and again, faster than it can be killed.
TEST_F(WatchdogDevice, IsNotFedWhileSomethingRunsThatShouldHaveStopped) {
    std::string const group = "/clw" + std::to_string(getpid()) + ".slice", unit = group + "/web.service";
    std::string mount;
    std::ifstream mounts("/proc/self/mountinfo");
    for (std::string line; std::getline(mounts, line);) {
        char at[512];
        if (line.find(" - cgroup2 ") != std::string::npos && std::sscanf(line.c_str(), "%*d %*d %*s / %511s", at) == 1) mount = at;
    }
    if (mount.empty() || !is_root() || mkdir((mount + group).c_str(), 0755) != 0) GTEST_SKIP() << "a writable cgroup v2 is needed";
    mkdir((mount + unit).c_str(), 0755);
    start();
    ASSERT_TRUE(arm(*worker, device_, 1));
    grant(*worker, 100s);
    auto const agent = world.agent(*worker);
    ASSERT_TRUE(agent->guard->own_cgroup("web", unit, true));
    std::atomic<bool> on{true};
    std::thread refill([&] {
        sched_param priority{};
        priority.sched_priority = 5;  // below the guard's, above what else keeps this machine busy
        pthread_setschedparam(pthread_self(), SCHED_RR | SCHED_RESET_ON_FORK, &priority);
        while (on) {
            pid_t const pid = fork();
            if (pid == 0) {
                std::ofstream(mount + unit + "/cgroup.procs") << getpid() << std::flush;
                for (;;) pause();
            }
            std::this_thread::sleep_for(2ms);
            if (!on) kill(pid, SIGKILL);
            world.seen.push_back(pid);
            while (waitpid(-1, nullptr, WNOHANG) > 0) {
            }
        }
    });
    EXPECT_TRUE(is_fed());
    worker->shared->permit_end_ns = boot_ns() + 300'000'000;
    EXPECT_TRUE(until([&] { return world.log().find("is not fed until") != std::string::npos; }, 90s));
    // On a busy machine the group may be empty for a moment, and that stop is over; the one that can't be proven is looked at.
    std::ptrdiff_t at_its_begin = 0;
    auto stops = worker->shared->emergency_stops.load() - 1;
    EXPECT_TRUE(until(
        [&] {
            if (auto const now = worker->shared->emergency_stops.load(); now != stops) stops = now, at_its_begin = fed();
            return worker->shared->emergency_unproven.load() > 0;
        },
        90s));
    EXPECT_LE(fed(), at_its_begin + 1) << "in the five seconds of that stop";
    on = false;
    refill.join();
    EXPECT_TRUE(is_fed()) << "once all of it has ended";
    until([&] { return rmdir((mount + unit).c_str()) == 0 || errno != EBUSY; });
    rmdir((mount + group).c_str());
}

}  // namespace
}  // namespace clusterd::guard_test
