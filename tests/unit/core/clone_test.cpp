// Clones (runs="both") run on every node that has a permit, and their group goes only where they work.
#include "tests/unit/core/pair.hpp"

#include <gtest/gtest.h>

namespace {

using namespace clusterd;
using namespace clusterd::sim;

// web-ip depends on the clone web-server.
ConfigPtr with_cloned_server(bool with_address = true) {
    auto made = std::make_shared<Config>(*config());
    made->spec.groups.resize(1);
    auto& web = made->spec.groups[0].resources;
    std::erase_if(web, [](ResourceSpec const& each) { return each.name == "web-data"; });
    web[0].depends = {Dependency::Kind::name, "web-server", {}};
    web[1].depends = {};
    web[1].attributes["runs"] = "both";
    if (!with_address) web.erase(web.begin());
    return made;
}

struct Clones : Pair {
    explicit Clones(bool with_address = true) : Pair(with_cloned_server(with_address)) {}
    bool address_on(NodeIndex node) { return on(node, "web-ip"); }
    bool clone_on(NodeIndex node) { return on(node, "web-server"); }
    GroupStatus group() { return c.machine(a).node->status({c.clock(a), 0, 0}).groups[0]; }

    void break_clone(NodeIndex node) {
        c.conditions.cannot_run[at(node)].insert("web-server");
        c.resource_dies(node, "web-server");
        run(10 * s);
    }

    void expect_running_for(Ns duration, std::initializer_list<NodeIndex> nodes) {
        for (Ns passed = 0; passed < duration; passed += ms) {
            run(ms);
            for (NodeIndex const node : nodes) ASSERT_TRUE(clone_on(node)) << "after " << passed / ms << " ms";
        }
    }
};

TEST(Clone, RunsOnBothNodesAndTheRestOfItsGroupOnOne) {
    Clones pair;
    EXPECT_TRUE(pair.clone_on(a) && pair.clone_on(b));
    EXPECT_TRUE(pair.address_on(a));
    EXPECT_FALSE(pair.address_on(b));
    auto const standby = pair.web_resources(a)[1].on_standby;
    ASSERT_TRUE(standby);
    EXPECT_EQ(standby->state, ResourceState::online);
}

TEST(Clone, IsNotInterruptedByAMove) {
    Clones pair;
    pair.order(a, {"", Verb::move, "web", "beta"}, 0);
    pair.expect_running_for(2 * s, {a, b});
    EXPECT_TRUE(pair.address_on(b));
}

TEST(Clone, IsNotInterruptedByATakeoverAndStartsOnTheReturningNode) {
    Clones pair;
    pair.c.power_cut(a);
    pair.expect_running_for(4 * s, {b});
    EXPECT_TRUE(pair.address_on(b));
    pair.c.power_on(a);
    pair.run(5 * s);
    EXPECT_TRUE(pair.clone_on(a));
    EXPECT_FALSE(pair.address_on(a));
}

TEST(Clone, StopsOnANodeWithoutAPermitAndStartsWhenTheNodeRejoins) {
    Clones pair;
    for (NodeIndex const node : {a, b}) pair.c.cut(node, true);
    pair.run(5 * s);
    EXPECT_NE(pair.clone_on(a), pair.clone_on(b));
    EXPECT_EQ(pair.clone_on(a), pair.address_on(a));
    for (NodeIndex const node : {a, b}) pair.c.cut(node, false);
    pair.run(10 * s);
    EXPECT_TRUE(pair.clone_on(a) && pair.clone_on(b));
}

TEST(Clone, IsRestartedOnTheStandbyWithoutDisturbingTheOwner) {
    Clones pair;
    pair.c.resource_dies(b, "web-server");
    pair.expect_running_for(2 * s, {a});
    EXPECT_TRUE(pair.clone_on(b));
    EXPECT_TRUE(pair.address_on(a));
}

TEST(Clone, ThatHasFailedKeepsTheGroupAwayUntilItRecovers) {
    Clones pair;
    pair.break_clone(b);
    EXPECT_EQ(pair.group().state, GroupState::online);
    EXPECT_EQ(pair.order(a, Verb::move, "web", "beta"), Outcome::refused);
    EXPECT_TRUE(pair.address_on(a));
    pair.c.conditions.cannot_run[at(b)].clear();
    pair.run(180 * s);
    EXPECT_TRUE(pair.clone_on(b));
    EXPECT_EQ(pair.order(a, Verb::move, "web", "beta"), Outcome::done);
    EXPECT_TRUE(pair.address_on(b));
}

TEST(Clone, ThatFailsWhileAMoveWaitsForItCallsTheMoveOff) {
    Clones pair;
    pair.c.conditions.start = {s, s};
    pair.c.conditions.cannot_run[at(b)].insert("web-server");
    pair.c.resource_dies(b, "web-server");
    pair.run(100 * ms);
    pair.order(a, {"", Verb::move, "web", "beta"}, 0);
    for (Ns passed = 0; passed < 20 * s; passed += 10 * ms) {
        pair.run(10 * ms);
        ASSERT_EQ(pair.web().owner, a) << "after " << passed / ms << " ms";
    }
    EXPECT_TRUE(pair.address_on(a));
    EXPECT_FALSE(pair.web().draining_to);
}

TEST(Clone, ThatHasFailedDoesNotHoldUpTheOwnersShutdown) {
    Clones pair;
    pair.break_clone(b);
    pair.c.leave(a);
    pair.run(5 * s);
    EXPECT_TRUE(pair.nothing_on(a));
    EXPECT_EQ(pair.web(b).owner, b);
}

TEST(Clone, ThatFailsOnTheOwnerMovesTheGroupAndIsRetried) {
    Clones pair;
    pair.break_clone(a);
    EXPECT_TRUE(pair.address_on(b));
    pair.c.conditions.cannot_run[at(a)].clear();
    pair.run(180 * s);
    EXPECT_TRUE(pair.clone_on(a));
}

TEST(Clone, GoesOfflineAndOnlineOnBothNodes) {
    for (char const* target : {"web", "web-server"}) {
        Clones pair;
        EXPECT_EQ(pair.order(a, Verb::offline, target), Outcome::done) << target;
        EXPECT_TRUE(pair.nothing_on(a) && pair.nothing_on(b)) << target;
        EXPECT_EQ(pair.order(a, Verb::online, target), Outcome::done) << target;
        EXPECT_TRUE(pair.clone_on(a) && pair.clone_on(b)) << target;
    }
}

TEST(Clone, IsResetOnTheStandbyToo) {
    Clones pair;
    pair.break_clone(b);
    pair.c.conditions.cannot_run[at(b)].clear();
    pair.order(a, Verb::reset, "web");
    EXPECT_TRUE(pair.clone_on(b));
}

TEST(Clone, IsLeftAloneOnBothNodesDuringMaintenance) {
    Clones pair;
    Command maintain{"", Verb::maintenance, "web", ""};
    ASSERT_EQ(pair.order(a, maintain), Outcome::done);
    for (NodeIndex const node : {a, b}) pair.dies(node, "web-server");
    EXPECT_FALSE(pair.clone_on(a));
    EXPECT_FALSE(pair.clone_on(b));
}

TEST(Clone, MayBeTheOnlyResourceOfItsGroup) {
    Clones pair(false);
    EXPECT_TRUE(pair.clone_on(a) && pair.clone_on(b));
    EXPECT_EQ(pair.group().state, GroupState::online);
    EXPECT_EQ(pair.order(a, Verb::move, "web", "beta"), Outcome::done);
    EXPECT_EQ(pair.order(a, Verb::offline, "web"), Outcome::done);
    EXPECT_TRUE(pair.nothing_on(a) && pair.nothing_on(b));
}

}  // namespace
