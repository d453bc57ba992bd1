// The checks of a group and groups that stay together, on two whole simulated nodes. The simulator checks its invariants
// throughout.
#include "clusterd/core/model/companions.hpp"
#include "clusterd/core/node/forecast.hpp"
#include "tests/unit/core/pair.hpp"

#include <gtest/gtest.h>

namespace clusterd::sim {
namespace {

// The group web has one check, and the group mail stays with web.
ConfigPtr config_with_group_check(FailbackSpec::Kind failback) {
    auto made = std::make_shared<Config>(*config(failback));
    GroupCheckSpec check;
    check.label = "proxy";
    check.rise = 2;
    made->spec.groups[0].checks = {check};
    made->spec.groups[1].with = "web";
    link_companions(made->spec);
    return made;
}

struct CheckedPair {
    explicit CheckedPair(FailbackSpec::Kind failback = FailbackSpec::Kind::never, std::uint64_t seed = 1)
        : cluster({config_with_group_check(failback), seed}) {
        for (NodeIndex const node : {a, b}) {
            cluster.power_on(node);
            cluster.after(cluster.random.between(1, 1000) * ms, [this, node] { check(node); });
        }
    }

    void check(NodeIndex node) {
        bool const passes = healthy[at(node)] && (!needs_the_group || serves(node));
        cluster.check_result(node, {"web", 0, passes ? Health::ok : Health::failed, {}, "no such process"});
        starts[at(node)] += !std::exchange(served[at(node)], serves(node)) && serves(node) ? 1 : 0;
        cluster.after(s, [this, node] { check(node); });
    }
    bool runs(NodeIndex node, GroupSpec const& group) {
        auto const& running = cluster.machine(node).running;
        return std::ranges::all_of(group.resources, [&](ResourceSpec const& resource) {
            return running.contains(resource.name) && running.at(resource.name).truth == Truth::on;
        });
    }
    bool serves(NodeIndex node) { return runs(node, cluster.spec().groups[0]) && runs(node, cluster.spec().groups[1]); }
    void run(Ns duration) { cluster.run_until(cluster.now + duration); }
    void order(Verb verb, std::string const& target, NodeIndex node = a) {
        cluster.command(node, {.id = std::to_string(++orders), .verb = verb, .target = target, .to = {}, .user = {}});
    }

    Cluster cluster;
    std::array<bool, 2> healthy{true, true};
    bool needs_the_group = false;  // The check passes only on the node that runs the group.
    std::array<bool, 2> served{};
    std::array<int, 2> starts{};
    int orders = 0;
};

TEST(SimulatedChecks, TheGroupsLeaveAndReturnAfterRise) {
    CheckedPair pair(FailbackSpec::Kind::immediate);
    pair.run(10 * s);
    ASSERT_TRUE(pair.serves(a));
    pair.healthy = {false, true};
    pair.run(3 * s);
    EXPECT_TRUE(pair.serves(b));
    pair.healthy = {true, true};
    pair.run(900 * ms);
    EXPECT_TRUE(pair.serves(b));
    pair.run(3 * s);
    EXPECT_TRUE(pair.serves(a));
}

TEST(SimulatedChecks, TheGroupsStartOnTheHealthierNodeAlsoAfterAPowerCut) {
    CheckedPair pair;
    pair.healthy = {false, true};
    pair.run(10 * s);
    EXPECT_TRUE(pair.serves(b));
    pair.healthy = {true, false};
    for (NodeIndex const node : {a, b}) pair.cluster.power_cut(node);
    pair.run(5 * s);
    for (NodeIndex const node : {a, b}) pair.cluster.power_on(node);
    pair.run(15 * s);
    EXPECT_TRUE(pair.serves(a));
    EXPECT_EQ(pair.starts, (std::array{1, 1}));
}

TEST(SimulatedChecks, ACheckThatNeedsTheGroupDoesNotUndoAMove) {
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
        CheckedPair pair(FailbackSpec::Kind::immediate, seed);
        pair.needs_the_group = true;
        pair.run(20 * s);
        ASSERT_TRUE(pair.serves(a));
        pair.order(Verb::move, "mail");
        pair.run(30 * s);
        EXPECT_TRUE(pair.serves(b));
        EXPECT_EQ(pair.starts, (std::array{1, 1}));
    }
}

TEST(SimulatedChecks, AMoveToAnUnhealthyNodeIsForecastAndUndone) {
    CheckedPair pair;
    pair.healthy = {true, false};
    pair.run(10 * s);
    Command const move{.id = {}, .verb = Verb::move, .target = "web", .to = "beta", .user = {}};
    Forecast const foreseen = forecast(pair.cluster.machine(a).node->forecast_input(pair.cluster.now_at(a)), {.command = move}, {});
    EXPECT_EQ(foreseen.groups.at(1).to, "beta");
    EXPECT_EQ(foreseen.remarks.size(), 1U);
    pair.order(Verb::move, "web");
    pair.run(2 * s);
    EXPECT_TRUE(pair.serves(b));
    pair.run(4 * s);
    EXPECT_TRUE(pair.serves(a));
}

TEST(SimulatedChecks, AnUnstableCheckMovesTheGroupsEverMoreRarely) {
    CheckedPair pair;
    for (int round = 0; round < 60; ++round) {
        pair.healthy = {round % 2 == 0, round % 2 != 0};
        pair.run(5 * s);
    }
    EXPECT_LE(pair.starts[0] + pair.starts[1], 7);
    pair.healthy = {!pair.serves(a), !pair.serves(b)};
    pair.order(Verb::reset, "web");
    pair.run(8 * s);
    EXPECT_TRUE(pair.serves(pair.healthy[0] ? a : b));
}

void cause_random_fault(CheckedPair& pair, Random& random) {
    NodeIndex const node = random.between(0, 1) == 0 ? a : b;
    auto const kind = random.between(0, 7);
    if (kind <= 1) pair.healthy[at(node)] = !pair.healthy[at(node)];
    if (kind == 2) pair.order(Verb::move, random.between(0, 1) == 0 ? "web" : "mail", node);
    if (kind == 3) pair.cluster.kill_worker(node, 50 * ms);
    if (kind == 4) pair.cluster.power_cut(node);
    if (kind == 5) pair.cluster.cut(node, true);
    if (kind == 6) pair.order(Verb::pause, name_of(node));
    if (kind == 7) pair.cluster.resource_dies(node, "web-server");
    pair.run(random.between(10, 4000) * ms);
    if (kind == 4) pair.cluster.power_on(node);
    if (kind == 5) pair.cluster.cut(node, false);
}

TEST(SimulatedChecks, AfterRandomFaultsTheGroupsAreTogetherOnTheHealthierNode) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        SCOPED_TRACE(seed);
        CheckedPair pair(seed % 2 == 0 ? FailbackSpec::Kind::immediate : FailbackSpec::Kind::never, seed);
        Random random(seed);
        pair.run(5 * s);
        for (int fault = 0; fault < 20; ++fault) cause_random_fault(pair, random);
        NodeIndex const healthier = seed % 4 < 2 ? a : b;
        pair.healthy = {healthier == a, healthier == b};
        pair.run(10 * s);
        for (NodeIndex const node : {a, b}) pair.order(Verb::resume, name_of(node));
        pair.run(10 * s);
        pair.order(Verb::reset, "web");
        pair.run(15 * s);
        EXPECT_TRUE(pair.serves(healthier));
    }
}

}  // namespace
}  // namespace clusterd::sim
