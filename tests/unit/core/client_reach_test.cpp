// A node that has lost its router: who wins the third vote, and when a joined owner hands over.
#include "clusterd/core/node/client_reach.hpp"
#include "tests/unit/core/pair.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::sim::reach_tests {
namespace {

using Router = event::ReachObserved::Router;

// The members say what the probes find.
struct ProbedPair : Pair {
    ProbedPair() : Pair(config(FailbackSpec::Kind::immediate)) {}

    void rounds(int count) {
        for (; count > 0; --count) {
            run(s);
            for (NodeIndex const node : {a, b}) probe_from(node);
        }
    }
    void probe_from(NodeIndex node) {
        event::ReachObserved round{.node = node, .router = routers[at(node)]};
        if (web().owner != node) round.addresses["web-ip"] = address_answers;
        if (node == a || standby_reports) c.observe_reach(other(node), round);
        if (web().owner == node && c.machine(node).node->reach().has_lost_router(node)) round.clients["web-ip"] = clients_arrive;
        c.observe_reach(node, round);
    }
    void break_port_of(NodeIndex node) {
        routers[at(node)] = Router::silent;
        address_answers = false;
    }
    bool stays_for(int count) {
        for (; count > 0 && web_on(a) && !web_resources(a)[0].report.blocked; --count) rounds(1);
        return count == 0;
    }

    std::array<Router, 2> routers{Router::answers, Router::answers};
    bool address_answers = true, clients_arrive = false, standby_reports = true;
};

TEST(ClientReach, AnOwnerThatIsCutOffHandsOverAndGetsNothingBackUntilItsRepair) {
    ProbedPair pair;
    pair.rounds(3);
    EXPECT_FALSE(pair.c.machine(b).node->reach().needs_quick_rounds());
    pair.break_port_of(a);
    EXPECT_TRUE(pair.stays_for(11));
    EXPECT_TRUE(pair.c.machine(b).node->reach().needs_quick_rounds());
    pair.rounds(3);
    ASSERT_TRUE(pair.web_on(b));
    EXPECT_TRUE(pair.web().failovers.empty());
    EXPECT_TRUE(pair.on(a, "mail-ip"));  // Its address was never probed.
    for (Router const router : {Router::answers, Router::silent}) {
        pair.routers[at(b)] = router;
        for (int round = 0; round < 200; ++round) {
            pair.rounds(1);
            ASSERT_TRUE(pair.web_on(b)) << round;
        }
    }
    pair.routers = {Router::answers, Router::answers};
    pair.address_answers = true;
    pair.rounds(200);
    EXPECT_TRUE(pair.web_on(a));
}

TEST(ClientReach, EachConditionIsNeeded) {
    std::map<std::string, void (*)(ProbedPair&)> const exceptions{
        {"the owner reaches its router", [](ProbedPair& pair) { pair.routers[at(a)] = Router::answers; }},
        {"the router reboots with the switch", [](ProbedPair& pair) { pair.routers[at(b)] = Router::silent; }},
        {"the standby has no router", [](ProbedPair& pair) { pair.routers[at(b)] = Router::none; }},
        {"the router answers only the standby", [](ProbedPair& pair) { pair.address_answers = true; }},
        {"clients arrive", [](ProbedPair& pair) { pair.clients_arrive = true; }},
        {"the standby says nothing", [](ProbedPair& pair) { pair.standby_reports = false; }}};
    for (auto const& [name, make_exception] : exceptions) {
        ProbedPair pair;
        pair.rounds(3);
        pair.break_port_of(a);
        make_exception(pair);
        EXPECT_TRUE(pair.stays_for(60)) << name;
    }
}

TEST(ClientReach, OnlyWhatUsuallyAnswersCanBeLost) {
    for (bool const router_is_usual : {true, false}) {
        ProbedPair pair;
        pair.routers[at(a)] = router_is_usual ? Router::answers : Router::silent;
        pair.address_answers = !router_is_usual;
        pair.rounds(3);
        pair.break_port_of(a);
        EXPECT_TRUE(pair.stays_for(60)) << router_is_usual;
    }
}

TEST(ClientReach, OneClientRestartsTheTenSeconds) {
    ProbedPair pair;
    pair.rounds(3);
    pair.break_port_of(a);
    for (int round = 0; round < 60; ++round) {
        pair.clients_arrive = round % 9 == 8;
        ASSERT_TRUE(pair.stays_for(1)) << round;
    }
}

TEST(ClientReach, APausedStandbyLeavesTheGroupWhereItIs) {
    ProbedPair paused;
    ASSERT_EQ(paused.order(a, Verb::pause, "beta"), Outcome::done);
    paused.rounds(3);
    paused.break_port_of(a);
    paused.rounds(60);
    EXPECT_TRUE(paused.web_on(a));
    EXPECT_THAT(paused.web_resources(a)[0].report.message, testing::HasSubstr("clients cannot reach alpha"));
}

TEST(ClientReach, AStandbyThatIsCutOffGetsNoGroup) {
    ProbedPair pair;
    pair.rounds(3);
    pair.break_port_of(b);
    EXPECT_TRUE(pair.stays_for(15));
    EXPECT_EQ(pair.order(a, Verb::move, "web", "beta"), Outcome::refused);
}

// Returns whether the owner keeps its group after it has lost the links together with its router.
bool owner_stays(Pair& pair, bool peer_has_router = true) {
    pair.c.observe_reach(a, {.node = b, .router_is_prompt = peer_has_router});
    for (NodeIndex const node : {a, b}) pair.c.cut(node, true);
    pair.c.router_is_silent(a);
    for (int step = 0; step < 300 && pair.web_on(a); ++step) pair.run(10 * ms);
    return pair.web_on(a);
}

TEST(SilentRouter, TheOwnerYieldsOnlyToAPeerThatCouldServe) {
    Pair able, paused, blocked;
    EXPECT_FALSE(owner_stays(able));
    ASSERT_EQ(paused.order(a, Verb::pause, "beta"), Outcome::done);
    EXPECT_TRUE(owner_stays(paused));
    blocked.c.block(b, "web-ip", true);
    blocked.c.upgrade(b, ms);  // The new worker probes the address.
    blocked.run(2 * s);
    EXPECT_TRUE(owner_stays(blocked));
}

TEST(SilentRouter, TheOwnerDoesNotYieldToAnOutdatedPeer) {
    auto mirrored = std::make_shared<Config>(*config());
    ResourceSpec& data = mirrored->spec.groups[0].resources[1];
    data.traits.mirrored = true;
    data.attributes["drbd"] = "web";
    Pair pair(mirrored);
    pair.c.mirrors["web"].cut_until = never;
    pair.run(10 * s);
    ASSERT_TRUE(pair.c.machine(a).node->decision()->old_copies.contains("web"));
    EXPECT_TRUE(owner_stays(pair));
}

TEST(SilentRouter, TheOwnerDoesNotYieldToAPeerThatHasNoRouterToLose) {
    Pair pair;
    EXPECT_TRUE(owner_stays(pair, false));
}

TEST(SilentRouter, TheOwnerDoesNotWaitForADeadPeer) {
    auto patient = std::make_shared<Config>(*config());
    patient->spec.timing.permit = std::chrono::seconds(3);
    Pair pair(patient);
    pair.c.observe_reach(a, {.node = b, .router_is_prompt = true});
    pair.c.power_cut(b);
    pair.c.machine(b).kept_off = true;
    pair.c.router_is_silent(a);
    pair.run(700 * ms);
    EXPECT_EQ(pair.c.machine(a).resume.role, Role::alone);
}

}  // namespace
}  // namespace clusterd::sim::reach_tests
