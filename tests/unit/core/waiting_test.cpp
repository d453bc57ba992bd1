// Waiting is not failing, repair comes before restart, and repeated failovers back off: two whole nodes in the simulator.
#include "clusterd/core/placement/failover_policy.hpp"
#include "tests/hand_built_types.hpp"
#include "tests/unit/core/pair.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::sim {
namespace {

using testing::HasSubstr;

ConfigPtr ordinary_config(FailbackSpec::Kind failback = FailbackSpec::Kind::never) {
    auto made = std::make_shared<Config>(*config(failback));
    for (GroupSpec& g : made->spec.groups)
        for (ResourceSpec& r : g.resources) r.repairable = r.type == "ip-address";
    return made;
}

struct OrdinaryPair : Pair {
    explicit OrdinaryPair(ConfigPtr with = ordinary_config()) : Pair(std::move(with)) {}

    bool counted_a_failure() const { return c.memory.probes.contains("a failure was counted"); }
    // The simulator gives each action a new serial number, so it stays the same while a resource is left alone.
    std::uint64_t actions_on(NodeIndex n, std::string const& resource) { return c.machine(n).running.at(resource).serial; }
    std::string note() { return c.machine(a).node->status(c.now_at(a)).groups[0].note; }
    void stays_on(NodeIndex n, Ns duration) {
        for (Ns const until = c.now + duration; c.now < until; run(20 * ms)) ASSERT_TRUE(web_on(n));
    }
};

TEST(Waiting, ASwitchRestartStopsNothing) {
    OrdinaryPair p;
    auto const before = p.actions_on(a, "web-server");
    for (NodeIndex n : {a, b}) p.c.block(n, "web-ip", true);
    p.stays_on(a, 70 * s);
    EXPECT_TRUE(p.web_resources(b)[0].report.blocked);
    p.c.block(b, "web-ip", false);  // The standby's port comes up first.
    p.run(300 * ms);
    p.c.block(a, "web-ip", false);
    p.stays_on(a, 5 * s);
    EXPECT_FALSE(p.web_resources(b)[0].report.blocked);
    EXPECT_EQ(p.actions_on(a, "web-server"), before);
    EXPECT_FALSE(p.counted_a_failure());
}

TEST(Waiting, ShortDropsAreRiddenOutAndAPulledCableStillMovesTheGroup) {
    OrdinaryPair p;
    for (int drop = 0; drop < 5; ++drop) {
        p.c.block(a, "web-ip", true);
        p.stays_on(a, 200 * ms);
        p.c.block(a, "web-ip", false);
        p.stays_on(a, s);
    }
    p.c.block(a, "web-ip", true);
    p.run(2 * s);
    EXPECT_TRUE(p.web_on(b));
    EXPECT_TRUE(p.web().failovers.empty());
    EXPECT_THAT(p.note(), HasSubstr("cannot move to alpha"));
}

TEST(Waiting, TheFailoverLimitDoesNotApply) {
    auto with = std::make_shared<Config>(*ordinary_config());
    with->spec.groups[0].failover_limit = 0;
    OrdinaryPair p(with);
    for (NodeIndex from : {a, b, a}) {
        p.c.block(from, "web-ip", true);
        p.run(3 * s);
        EXPECT_TRUE(p.web_on(other(from)));
        p.c.block(from, "web-ip", false);
        p.run(3 * s);
    }
}

TEST(Waiting, AResourceStartsWhenItsPreconditionAppears) {
    OrdinaryPair p;
    for (NodeIndex n : {a, b}) p.c.block(n, "web-server", true);
    p.run(10 * s);
    EXPECT_EQ(p.web().owner, a);
    EXPECT_TRUE(p.on(a, "web-ip"));
    EXPECT_EQ(p.web_resources(a)[2].report.message, "its precondition is missing");
    EXPECT_EQ(p.order(a, Verb::online, "web"), Outcome::failed);
    p.c.block(a, "web-server", false);
    p.run(s);
    EXPECT_TRUE(p.web_on(a));
    EXPECT_FALSE(p.counted_a_failure());
}

TEST(Waiting, AGroupGoesToTheFirstNodeThatCanRunIt) {
    OrdinaryPair p;
    for (NodeIndex n : {a, b}) p.c.block(n, "web-server", true);
    p.run(10 * s);
    p.c.block(b, "web-server", false);
    p.run(2 * s);
    EXPECT_TRUE(p.web_on(b));
}

TEST(Waiting, AGroupFailsBackWhenTheCauseIsGoneAndNotBefore) {
    for (char const* resource : {"web-ip", "web-server"}) {
        OrdinaryPair p(ordinary_config(FailbackSpec::Kind::immediate));
        p.c.block(a, resource, true);
        p.run(3 * s);
        p.stays_on(b, 30 * s);
        EXPECT_EQ(p.order(a, Verb::move, "web"), Outcome::refused);
        p.c.block(a, resource, false);
        p.run(3 * s);
        EXPECT_TRUE(p.web_on(a)) << resource;
    }
}

TEST(Waiting, AFailedResourceDoesNotMoveItsGroupToABlockedNode) {
    OrdinaryPair p;
    p.c.network(b, false);
    p.c.resource_breaks(a, "web-server");
    p.run(3 * s);
    EXPECT_EQ(p.web().owner, a);
    p.c.network(b, true);
    p.run(2 * s);
    EXPECT_TRUE(p.web_on(b));
}

// A device may exist only after the resource below it has started, so it is always missing on the standby.
TEST(Waiting, AnObstacleAboveAnOfflineDependencyDoesNotPreventAFailover) {
    OrdinaryPair p;
    p.c.block(b, "web-server", true);
    p.c.power_cut(b);
    p.c.power_on(b);
    p.run(10 * s);
    p.c.resource_breaks(a, "web-data");
    for (int i = 0; i < 300 && p.web().owner != b; ++i) p.run(10 * ms);
    EXPECT_EQ(p.web().owner, b);
}

TEST(Waiting, AMissingDeviceMovesTheGroupAlthoughTheStandbyHasNoneYet) {
    auto with = std::make_shared<Config>(*ordinary_config());
    set_type(with->spec.groups[0].resources[2], "filesystem");
    OrdinaryPair p(with);
    for (NodeIndex n : {a, b}) p.c.block(n, "web-server", true);
    p.run(10 * s);
    EXPECT_EQ(p.web().owner, b) << "it moves once, and does not come back";
}

TEST(Waiting, AFlappingPortDelaysTheFailback) {
    OrdinaryPair p(ordinary_config(FailbackSpec::Kind::immediate));
    for (int flap = 0; flap < 2; ++flap) {
        ASSERT_TRUE(p.web_on(a));
        p.c.network(a, false);
        p.run(2 * s);
        p.c.network(a, true);
        p.run(3 * s);
    }
    EXPECT_TRUE(p.web_on(b));
    p.run(10 * s);
    EXPECT_TRUE(p.web_on(a));
}

TEST(Waiting, AnOptionalResourceDoesNotHoldBackAnotherGroup) {
    for (char const* node : {"alpha", "beta"}) {
        auto with = std::make_shared<Config>(*ordinary_config());
        with->spec.groups[0].resources[2].affects_group = false;
        with->spec.groups[1].after = "web";
        OrdinaryPair p(with);
        p.c.block(a, "web-server", true);
        p.order(a, Verb::offline, "mail");
        p.order(a, Verb::move, "mail", node);
        EXPECT_EQ(p.order(a, Verb::online, "mail"), Outcome::done) << node;
    }
}

TEST(Repair, ARemovedAddressIsPutBackUnderItsDependents) {
    OrdinaryPair p;
    auto const before = p.actions_on(a, "web-server");
    p.dies(a, "web-ip");
    EXPECT_TRUE(p.web_on(a));
    EXPECT_EQ(p.actions_on(a, "web-server"), before);
    EXPECT_FALSE(p.counted_a_failure());
}

TEST(Repair, WaitsForTheCarrier) {
    OrdinaryPair p;
    auto const before = p.actions_on(a, "web-server");
    for (NodeIndex n : {a, b}) p.c.block(n, "web-ip", true);
    p.dies(a, "web-ip");
    p.run(60 * s);
    p.c.block(a, "web-ip", false);
    p.run(s);
    EXPECT_TRUE(p.web_on(a));
    EXPECT_EQ(p.actions_on(a, "web-server"), before);
    EXPECT_FALSE(p.counted_a_failure());
}

TEST(Repair, RepeatedRepairsCountAsAFailure) {
    OrdinaryPair p;
    for (int i = 0; i < 10; ++i) p.dies(a, "web-ip");
    EXPECT_FALSE(p.counted_a_failure());
    p.dies(a, "web-ip");
    EXPECT_TRUE(p.counted_a_failure());
}

TEST(Repair, ARepairThatKeepsFailingIsAFailure) {
    OrdinaryPair p;
    p.c.resource_breaks(a, "web-ip");
    p.run(5 * s);
    EXPECT_TRUE(p.web_on(b));
    EXPECT_EQ(p.web().failovers.size(), 1U);
}

TEST(Backoff, FailoversBeyondTheLimitAreDelayedAndTheAddressStaysUp) {
    auto with = std::make_shared<Config>(*ordinary_config());
    with->spec.groups[0].failover_backoff = true;
    with->spec.groups[0].failover_limit = 2;
    with->spec.groups[0].resources[2].attributes["fault-follows"] = "move";
    OrdinaryPair p(with);
    for (NodeIndex n : {a, b}) p.c.resource_breaks(n, "web-server");
    p.run(8 * s);
    EXPECT_EQ(p.web().failovers.size(), 2U);
    EXPECT_TRUE(p.on(a, "web-ip"));
    EXPECT_THAT(p.note(), HasSubstr("has failed over repeatedly"));
    p.c.conditions.cannot_run[at(b)].clear();
    p.run(8 * s);
    EXPECT_TRUE(p.web_on(b));
}

TEST(Backoff, TheDelayDoublesUpToItsMaximum) {
    GroupSpec group;
    group.failover_backoff = true;
    GroupDecision d;
    std::vector<std::int64_t> delays;
    for (int i = 0; i < 10; ++i) {
        d.failovers.push_back({0, a, "server"});
        delays.push_back(next_failover_ms(group, d) / 1000);
    }
    EXPECT_THAT(delays, testing::ElementsAre(0, 10, 20, 40, 80, 160, 320, 600, 600, 600));
    group.failover_backoff = false;
    EXPECT_EQ(next_failover_ms(group, d), no_more_failovers);
}

TEST(Backoff, StatusExplainsAFailbackThatIsHeldBack) {
    OrdinaryPair p(ordinary_config(FailbackSpec::Kind::immediate));
    p.c.resource_breaks(a, "web-server");
    p.run(5 * s);
    ASSERT_TRUE(p.web_on(b));
    EXPECT_THAT(p.note(), HasSubstr("does not fail back to alpha for another 6 h, because web-server failed on alpha"));
}

}  // namespace
}  // namespace clusterd::sim
