// Stops with systemctl, pins of an update, and faults that follow a group, on two simulated nodes.
#include "clusterd/core/model/hold.hpp"
#include "tests/sim/replicated.hpp"
#include "tests/unit/core/pair.hpp"

#include <gtest/gtest.h>

namespace clusterd::sim::hold_tests {
namespace {

constexpr char const* server = "web-server";

ConfigPtr holding_config(bool has_data) {
    auto made = std::make_shared<Config>(*config());
    for (ResourceSpec& resource : made->spec.groups[0].resources) {
        resource.traits.shares_data = has_data && resource.name == "web-data";
        if (resource.name != server) continue;
        resource.attributes["manual-stop"] = "hold";
        resource.attributes["fault-follows"] = "restart";
        resource.attributes["unit"] = "web.service";
        resource.health.emplace_back();
    }
    return made;
}

struct HoldingPair : Pair {
    explicit HoldingPair(bool has_data = true, std::uint64_t seed = 1) : Pair(holding_config(has_data), seed) {}

    void systemd_restarts() {
        for (Intervention const seen : {Intervention::exited, Intervention::restarting, Intervention::none})
            c.intervene(a, server, seen);
    }

    void systemctl(NodeIndex node, bool stops) {
        c.systemctl(node, server, stops);
        run(s);
    }
    bool is_held(NodeIndex node) { return web_on(node) && c.machine(node).running.at(server).held; }
    bool serves(NodeIndex node) { return web_on(node) && !is_held(node); }
    std::optional<HoldStatus::State> shown(NodeIndex node) {
        for (ResourceStatus const& each : web_resources(node))
            if (each.name == server && each.hold) return each.hold->state;
        return std::nullopt;
    }
    Outcome pin(NodeIndex node, bool pins) { return order(node, {.verb = Verb::hold, .target = "web", .on = pins}); }
};

TEST(Holds, AStopLastsUntilTheStart) {
    HoldingPair pair;
    pair.systemctl(a, true);
    pair.run(120 * s);
    EXPECT_TRUE(pair.is_held(a));
    EXPECT_EQ(pair.shown(b), HoldStatus::State::held);
    EXPECT_TRUE(pair.nothing_on(b));
    pair.systemctl(a, false);
    EXPECT_TRUE(pair.serves(a));
    EXPECT_TRUE(pair.web().holds.empty());
}

TEST(Holds, AMoveNeedsForceAndTakesTheHoldAlong) {
    HoldingPair pair;
    pair.systemctl(a, true);
    EXPECT_EQ(pair.order(a, Verb::move, "web", "beta"), Outcome::refused);
    EXPECT_EQ(pair.order(a, {.verb = Verb::move, .target = "web", .to = "beta", .force = true}), Outcome::done);
    EXPECT_TRUE(pair.is_held(b));
    EXPECT_EQ(pair.order(a, Verb::online, server), Outcome::done);
    EXPECT_TRUE(pair.serves(b));
}

TEST(Holds, AFailoverDoesNotStartAUnitOnHalfRestoredData) {
    HoldingPair pair;
    pair.systemctl(a, true);
    pair.c.power_cut(a);
    pair.run(30 * s);
    EXPECT_TRUE(pair.is_held(b));
    EXPECT_EQ(pair.shown(b), HoldStatus::State::interrupted);
    pair.systemctl(b, false);
    EXPECT_TRUE(pair.web(b).holds.empty());
}

TEST(Holds, AFailoverStartsAUnitWithoutData) {
    HoldingPair pair(false);
    pair.systemctl(a, true);
    pair.c.power_cut(a);
    pair.run(30 * s);
    EXPECT_TRUE(pair.serves(b));
}

TEST(Holds, ARebootEndsAHoldAndARestartOfTheDaemonDoesNot) {
    for (bool const machine_stops : {true, false}) {
        HoldingPair pair;
        pair.systemctl(a, true);
        pair.c.leave(a, machine_stops);
        pair.run(10 * s);
        EXPECT_FALSE(pair.c.machine(a).node);
        EXPECT_TRUE(pair.web_on(b));
        EXPECT_EQ(pair.is_held(b), !machine_stops);
    }
}

TEST(Holds, NoOrderOfFaultsStartsAHeldUnit) {
    for (std::uint64_t seed = 1; seed <= 12; ++seed) {
        HoldingPair pair(true, seed);
        Random random(seed);
        pair.systemctl(a, true);
        for (int fault = 0; fault < 5; ++fault) {
            NodeIndex const node = random.chance(0.5) ? a : b;
            if (random.chance(0.4)) pair.order(node, {.verb = Verb::move, .target = "web", .to = "beta", .force = true}, 5 * ms);
            if (random.chance(0.3)) pair.c.resource_dies(node, "web-data");
            pair.run(random.between(ms, 200 * ms));
            pair.c.power_cut(node);
            pair.run(random.between(ms, 4 * s));
            pair.c.power_on(node);
            pair.run(15 * s);
            ASSERT_TRUE(pair.is_held(a) || pair.is_held(b)) << "seed " << seed << ", fault " << fault;
        }
    }
}

TEST(Holds, APinnedGroupNeitherMovesNorFailsOver) {
    HoldingPair pair;
    ASSERT_EQ(pair.pin(a, true), Outcome::done);
    EXPECT_EQ(pair.order(a, {.verb = Verb::move, .target = "web", .to = "beta", .force = true}), Outcome::refused);
    pair.c.power_cut(a);
    pair.run(30 * s);
    EXPECT_FALSE(pair.on(b, server));
    ASSERT_EQ(pair.pin(b, false), Outcome::done);
    EXPECT_TRUE(pair.serves(b));
}

TEST(Holds, AFaultThatFollowsItsGroupIsRestartedInPlace) {
    HoldingPair pair;
    for (int crash = 0; crash < 30; ++crash) pair.dies(pair.web().owner, server);
    EXPECT_EQ(pair.web().failovers.size(), 1U);
    EXPECT_TRUE(pair.serves(b));
}

TEST(Holds, ADisabledUnitStaysStoppedThroughARebootOrAPowerCut) {
    for (bool const is_orderly : {true, false}) {
        HoldingPair pair(false);
        pair.c.intervene(a, server, Intervention::disabled);
        pair.run(s);
        is_orderly ? pair.c.leave(a, true) : pair.c.power_cut(a);
        pair.run(30 * s);
        EXPECT_TRUE(pair.is_held(b));
        if (is_orderly) pair.c.power_cut(a);
        pair.c.power_on(a);
        pair.run(30 * s);
        pair.c.leave(b, true);
        pair.run(30 * s);
        EXPECT_TRUE(pair.is_held(a));
    }
}

TEST(Holds, SystemdsRestartsCountOnlyIfTheServiceDoesNotServe) {
    HoldingPair pair;
    for (int crash = 0; crash < 10; ++crash) {
        pair.run(10 * s);
        pair.systemd_restarts();
    }
    EXPECT_TRUE(pair.serves(a));
    for (int crash = 0; crash < 4; ++crash) {
        pair.run(s);
        pair.systemd_restarts();
    }
    pair.run(10 * s);
    EXPECT_TRUE(pair.serves(b));
}

TEST(Holds, ABadChangeKeepsItsGroupButALostNodeDoesNot) {
    HoldingPair pair;
    pair.c.intervene(a, server, Intervention::restarting);
    pair.c.intervene(a, server, Intervention::broken);
    pair.run(120 * s);
    EXPECT_TRUE(pair.nothing_on(b));
    auto const shown = pair.web_resources(b);
    EXPECT_EQ(std::ranges::find(shown, server, &ResourceStatus::name)->report.state, ResourceState::failed);
    pair.c.power_cut(a);
    pair.run(30 * s);
    EXPECT_TRUE(pair.serves(b));
}

struct HeldDatabase : ReplicatedPair {
    static ConfigPtr configured() {
        auto made = std::make_shared<Config>(*replicated_config({}, false));
        made->spec.groups[0].resources[0].attributes["manual-stop"] = "hold";
        return made;
    }
    HeldDatabase() : ReplicatedPair(configured()) {
        start();
        EXPECT_TRUE(run_until([this] { return is_in_sync(); }));
    }
    void systemctl(NodeIndex node, bool stops) {
        cluster.command(node, {.id = std::to_string(++orders),
                               .verb = Verb::hold,
                               .target = "store",
                               .to = node == a ? "alpha" : "beta",
                               .on = stops});
        run(20 * s);
    }
    int orders = 0;
};

TEST(Holds, AStoppedPrimaryKeepsItsGroup) {
    HeldDatabase pair;
    pair.systemctl(a, true);
    EXPECT_EQ(pair.server(a).role, CopyRole::stopped);
    EXPECT_FALSE(pair.is_primary(b));
    EXPECT_EQ(pair.cluster.machine(a).running.at("db-ip").truth, Truth::on);
    pair.systemctl(a, false);
    EXPECT_TRUE(pair.is_primary(a));
    EXPECT_TRUE(pair.is_in_sync());
}

TEST(Holds, AGroupStaysUpWhileItsDatabaseIsRestoredAndNothingIsPromotedUnasked) {
    HeldDatabase pair;
    pair.systemctl(a, true);
    pair.service.crash_server(a, true);
    pair.run(10 * s);
    pair.systemctl(a, false);
    EXPECT_EQ(pair.cluster.machine(a).running.at("db-ip").truth, Truth::on);
    EXPECT_FALSE(pair.is_primary(a) || pair.is_primary(b));
    pair.give(a, Verb::use, "store", "beta");
    EXPECT_TRUE(pair.run_until([&pair] { return pair.is_primary(b); }));
}

TEST(Holds, AHeldNeighbourDoesNotKeepItsGroupBesideAnOutdatedCopy) {
    auto made = std::make_shared<Config>(*replicated_config({}, false));
    ResourceSpec worker{.name = "worker", .type = "service", .attributes = {{"manual-stop", "hold"}}};
    made->spec.groups[0].resources.push_back(worker);
    ReplicatedPair pair(made);
    pair.start();
    ASSERT_TRUE(pair.run_until([&pair] { return pair.is_in_sync(); }));
    pair.cluster.systemctl(a, "worker", true);
    pair.run(s);
    pair.service.crash_server(a, true);
    EXPECT_TRUE(pair.run_until([&pair] { return pair.is_primary(b); }));
}

TEST(Holds, AStoppedReplicaStaysStoppedAndIsNeverPromotedByItsStart) {
    HeldDatabase pair;
    pair.systemctl(b, true);
    EXPECT_EQ(pair.server(b).role, CopyRole::stopped);
    pair.systemctl(b, false);
    EXPECT_TRUE(pair.is_primary(a));
    EXPECT_TRUE(pair.is_in_sync());
}

TEST(Holds, TheReplicaOfAStoppedPrimaryIsPromotedOnlyByAStart) {
    HeldDatabase pair;
    pair.systemctl(a, true);
    pair.cluster.power_cut(a);
    pair.run(30 * s);
    EXPECT_FALSE(pair.is_primary(b));
    pair.systemctl(b, false);
    EXPECT_TRUE(pair.is_primary(b));
}

}  // namespace
}  // namespace clusterd::sim::hold_tests
