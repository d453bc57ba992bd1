// Connections that finish on a group's old owner, on two whole simulated nodes. The simulator checks its rules throughout.
#include "tests/sim/finishing.hpp"
#include "tests/unit/core/pair.hpp"

#include <gtest/gtest.h>

namespace clusterd::sim {
namespace {

struct FinishingConnections : testing::Test, Pair {
    FinishingConnections() : Pair(with_finishing(*config(), std::chrono::seconds(30))) {
        c.conditions.last_connection = {100 * s, 100 * s};
    }
    void move_web(Ns wait = s) { order(a, {"", Verb::move, "web", ""}, wait); }
    bool finishes_on(NodeIndex node) {
        return c.machine(node).finishing.contains("web") && on(node, "web-server") && !on(node, "web-ip") && web_on(other(node));
    }
    bool has_ended_on(NodeIndex node) { return !c.machine(node).finishing.contains("web") && !on(node, "web-server"); }
};

TEST_F(FinishingConnections, TheServersStayUntilTheLastConnectionEnds) {
    c.conditions.last_connection = {10 * s, 10 * s};
    EXPECT_EQ(order(a, Verb::move, "web"), Outcome::done);
    EXPECT_TRUE(finishes_on(a));
    run(6 * s);
    EXPECT_TRUE(has_ended_on(a));
}

TEST_F(FinishingConnections, TheyEndWhenTheTimeIsUp) {
    move_web(29 * s);
    EXPECT_TRUE(finishes_on(a));
    run(2 * s);
    EXPECT_TRUE(has_ended_on(a));
}

TEST_F(FinishingConnections, TheAddressWaitsForThePeerButNotForLong) {
    c.conditions.passing_connections = {10 * s, 10 * s};
    move_web();
    EXPECT_TRUE(web_on(a));
    run(2 * s);
    EXPECT_TRUE(web_on(b));
    EXPECT_TRUE(has_ended_on(a));
}

TEST_F(FinishingConnections, AMoveBackRestartsNoServer) {
    move_web();
    auto const serial = c.machine(a).running.at("web-server").serial;
    move_web();
    EXPECT_TRUE(finishes_on(b));
    EXPECT_TRUE(c.machine(a).finishing.empty());
    EXPECT_EQ(c.machine(a).running.at("web-server").serial, serial);
}

TEST_F(FinishingConnections, TheyEndWhenThePeerIsLost) {
    move_web();
    ASSERT_TRUE(finishes_on(a));
    c.power_cut(b);
    run(500 * ms);
    EXPECT_TRUE(c.machine(a).finishing.empty());
    run(5 * s);
    EXPECT_TRUE(web_on(a));
}

TEST_F(FinishingConnections, AServerThatDiesIsNotRestarted) {
    move_web();
    dies(a, "web-server");
    EXPECT_TRUE(has_ended_on(a));
    EXPECT_FALSE(c.memory.probes.contains("a failure was counted"));
}

TEST_F(FinishingConnections, TheyEndWhenTheGroupIsStopped) {
    move_web();
    EXPECT_EQ(order(a, Verb::offline, "web"), Outcome::done);
    EXPECT_TRUE(has_ended_on(a));
}

TEST_F(FinishingConnections, ACleanStopWaitsForThem) {
    c.leave(a);
    run(20 * s);
    EXPECT_TRUE(finishes_on(a));
    run(15 * s);
    EXPECT_TRUE(c.memory.probes.contains("clean leave"));
}

}  // namespace
}  // namespace clusterd::sim
