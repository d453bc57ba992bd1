// The servers of replicated resources: spared by an emergency stop unless they are armed, with and without cgroups.
#include "tests/guard/world.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>

namespace clusterd::guard_test {
namespace {

class Servers : public testing::TestWithParam<bool> {
protected:
    Servers() : world(GetParam()) {}

    void SetUp() override {
        if (!GetParam() && !is_root()) GTEST_SKIP() << "hiding the cgroups needs root";
        world.start();
        worker = world.worker();
        worker->guard->ready();
        agent = world.agent(*worker);
    }

    // Returns the server, an orphan in a session of its own, and a child that is like a backend of PostgreSQL: it has a session
    // of its own and none of the environment.
    std::vector<pid_t> start_server(std::string const& name) {
        SpawnRequest request = world.sleeper(name, "server", true);
        std::string const file = world.dir + "/" + name + "-backend";
        std::string const backend = "echo $$ > " + file + ".new; mv " + file + ".new " + file + "; exec sleep 1000";
        request.argv[2] = "env -i PATH=/usr/bin:/bin setsid sh -c '" + backend + "' & " + request.argv[2];
        auto const started = agent->guard->spawn(request);
        EXPECT_TRUE(started) << started.error();
        std::vector const pids{world.pid_in(name + "-server"), world.pid_in(name + "-server-daemon"),
                               world.pid_in(name + "-backend")};
        EXPECT_TRUE(until([&] { return text_of("/proc/" + std::to_string(pids[1]) + "/cmdline").starts_with("sleep"); }));
        world.seen.insert(world.seen.end(), pids.begin(), pids.end());
        return pids;
    }

    static bool all_live(std::vector<pid_t> const& pids) { return std::ranges::all_of(pids, alive); }
    static bool none_lives(std::vector<pid_t> const& pids) { return std::ranges::none_of(pids, alive); }

    void end_permit() const {
        worker->shared->permit_end_ns = 0;
        worker->guard->permit_began();
    }

    // The guard has looked at the permit when it answers a request.
    void grant_and_wait() const {
        grant(*worker, 100s);
        ASSERT_TRUE(agent->guard->is_armed("any"));
    }

    World world;
    ChildPtr worker, agent;
};

TEST_P(Servers, AnEmergencyStopKillsEverythingButUnarmedServers) {
    auto const replica = start_server("replica");
    auto const primary = start_server("primary");
    ASSERT_TRUE(agent->guard->spawn(world.sleeper("replica", "copy:1", true)));
    std::vector const helper{world.pid_in("replica-copy:1"), world.pid_in("replica-copy:1-daemon")};
    grant_and_wait();
    ASSERT_TRUE(agent->guard->set_armed("primary", true));
    ASSERT_TRUE(agent->guard->spawn(world.sleeper("web")));
    pid_t const web = world.pid_in("web-main");
    end_permit();
    EXPECT_TRUE(worker->wait_event(GuardEvent::Kind::emergency_done).proven);
    EXPECT_TRUE(all_live(replica));
    EXPECT_TRUE(none_lives(primary));
    EXPECT_TRUE(none_lives(helper));
    EXPECT_TRUE(none_lives({web, agent->pid}));

    agent = world.agent(*worker);
    EXPECT_TRUE(*agent->guard->is_armed("primary"));
    EXPECT_FALSE(*agent->guard->is_armed("replica"));
    EXPECT_EQ(agent->guard->processes("replica")->at(0).pid, replica[0]);
    EXPECT_THAT(agent->guard->spawn(world.sleeper("primary", "server")).error(), testing::HasSubstr("no permit"));
    ASSERT_TRUE(agent->guard->set_armed("primary", false));
    EXPECT_TRUE(agent->guard->spawn(world.sleeper("primary", "server")));
}

TEST_P(Servers, ArmingNeedsAPermitAndADemotedServerIsSparedAgain) {
    auto const server = start_server("pg");
    EXPECT_THAT(agent->guard->set_armed("pg", true).error(), testing::HasSubstr("no permit"));
    EXPECT_FALSE(*agent->guard->is_armed("pg"));
    grant_and_wait();
    ASSERT_TRUE(agent->guard->set_armed("pg", true));
    ASSERT_TRUE(agent->guard->set_armed("pg", false));
    EXPECT_TRUE(worker->guard->emergency_stop());
    EXPECT_TRUE(all_live(server));
}

TEST_P(Servers, OnlyAnArmedResourceIsSomethingToStop) {
    worker->shared->idle = 1;
    auto const server = start_server("pg");
    ASSERT_TRUE(agent->guard->spawn(world.sleeper("pg", "copy:1")));
    grant_and_wait();
    end_permit();
    ASSERT_TRUE(agent->guard->is_armed("pg"));
    EXPECT_EQ(worker->shared->emergency_stops, 0U);
    grant_and_wait();
    ASSERT_TRUE(agent->guard->set_armed("pg", true));
    end_permit();
    EXPECT_TRUE(worker->wait_event(GuardEvent::Kind::emergency_done).proven);
    EXPECT_TRUE(none_lives(server));
}

TEST_P(Servers, AReloadKeepsWhatIsArmed) {
    auto const replica = start_server("replica");
    auto const primary = start_server("primary");
    grant_and_wait();
    ASSERT_TRUE(agent->guard->set_armed("primary", true));
    world.signal(SIGHUP);
    worker = world.worker();
    EXPECT_TRUE(*agent->guard->is_armed("primary"));
    EXPECT_TRUE(worker->guard->emergency_stop());
    EXPECT_TRUE(all_live(replica));
    EXPECT_TRUE(none_lives(primary));
}

TEST_P(Servers, AServerOutlivesItsAgentHostAndTheNextHostLearnsOfItsEnd) {
    auto const server = start_server("pg");
    ASSERT_TRUE(worker->guard->kill_host("h1"));
    agent = world.agent(*worker);
    EXPECT_TRUE(all_live(server));
    EXPECT_THAT(agent->guard->spawn(world.sleeper("pg", "server")).error(), testing::HasSubstr("already running"));
    ASSERT_TRUE(agent->guard->signal("pg", "server", SIGTERM));
    ASSERT_TRUE(until([&] { return !agent->guard->processes("pg")->at(0).running; }));
    EXPECT_EQ(WTERMSIG(agent->guard->processes("pg")->at(0).wait_status), SIGTERM);
}

TEST_P(Servers, KillAllEndsTheServerWithItsDescendants) {
    auto const server = start_server("pg");
    EXPECT_GE(*agent->guard->count("pg"), 2);
    EXPECT_EQ(*agent->guard->kill_all("pg"), 0);
    EXPECT_TRUE(until([&] { return none_lives(server); }));
}

TEST_P(Servers, NoServerOutlivesTheGuard) {
    auto const server = start_server("pg");
    world.signal(SIGTERM);
    worker->wait_event(GuardEvent::Kind::leave);
    world.signal(SIGINT);
    EXPECT_EQ(world.wait_exit(), 1);
    EXPECT_TRUE(none_lives(server));
}

TEST_P(Servers, TheNextStartSweepsTheServersOfAKilledGuard) {
    auto const server = start_server("pg");
    world.signal(SIGKILL);
    EXPECT_EQ(world.wait_exit(), 128 + SIGKILL);
    EXPECT_TRUE(all_live(server));
    world.start();
    worker = world.worker();
    EXPECT_TRUE(until([&] { return none_lives(server); }));
}

INSTANTIATE_TEST_SUITE_P(Cgroups, Servers, testing::Bool());

}  // namespace
}  // namespace clusterd::guard_test
