// What may run on both nodes (warm="yes") starts on the next owner before the present one lets go of the address.
#include "tests/unit/core/pair.hpp"

#include "clusterd/core/model/companions.hpp"
#include "clusterd/core/model/warm.hpp"

#include <gtest/gtest.h>

namespace {

using namespace clusterd;
using namespace clusterd::sim;

// web-server needs web-ip; the server is warm, and starts and stops slowly.
ConfigPtr with_warm_server() {
    auto made = std::make_shared<Config>(*config());
    made->spec.groups.resize(1);
    auto& web = made->spec.groups[0].resources;
    std::erase_if(web, [](ResourceSpec const& r) { return r.name == "web-data"; });
    web[1].depends = {Dependency::Kind::name, "web-ip", {}};
    web[1].attributes["warm"] = "yes";
    return made;
}

struct Warm : Pair {
    explicit Warm(ConfigPtr const& made = with_warm_server()) : Pair(made) {}
    bool keeps_serving(NodeIndex n, Ns time) {
        for (; time > 0 && ip_on(n) && server_on(n); time -= ms) run(ms);
        return time <= 0;
    }
    bool ip_on(NodeIndex n) { return on(n, "web-ip"); }
    bool server_on(NodeIndex n) { return on(n, "web-server"); }
    void begin_move() { order(a, {"", Verb::move, "web", "beta"}, 0); }
};

TEST(Warm, StartsOnTheNextOwnerWhileThisOneServes) {
    Warm w;
    ASSERT_TRUE(w.ip_on(a) && w.server_on(a));
    w.c.conditions.start = {500 * ms, 500 * ms};
    w.begin_move();
    w.run(400 * ms);
    EXPECT_TRUE(w.ip_on(a) && w.server_on(a)) << "beta isn't ready yet";
    while (!w.server_on(b)) w.run(ms / 50);
    EXPECT_TRUE(w.ip_on(a) && w.server_on(a)) << "both run it now";
    w.c.conditions.start = w.c.conditions.stop = {5 * ms, 5 * ms};
    Ns gap = 0;
    for (; !w.ip_on(b); gap += ms) {
        w.run(ms);
        EXPECT_TRUE(w.server_on(b));
        EXPECT_TRUE(w.server_on(a) || !w.ip_on(a)) << "the address goes first";
        if (w.ip_on(a)) gap = 0;
    }
    EXPECT_LT(gap, 60 * ms);
    w.run(s);
    EXPECT_TRUE(w.nothing_on(a));
}

TEST(Warm, AFailedStartCancelsAMoveOrADrain) {
    for (Command const& command : {Command{"", Verb::move, "web", "beta"}, Command{"", Verb::pause, "alpha", "", true}}) {
        Warm w;
        w.c.conditions.cannot_run[at(b)].insert("web-server");
        w.order(a, command, 0);
        EXPECT_TRUE(w.keeps_serving(a, 3 * s));
        EXPECT_FALSE(w.web(a).draining_to);
        EXPECT_TRUE(w.nothing_on(b));
    }
}

TEST(Warm, AFailedStartAlsoKeepsTheCompanionsRunning) {
    auto made = std::make_shared<Config>(*with_warm_server());
    made->spec.groups.push_back(config()->spec.groups.at(1));
    GroupSpec& companion = made->spec.groups[1];
    companion.with = "web";
    companion.preferred.reset();
    link_companions(made->spec);
    Warm w(made);
    w.c.conditions.start = {200 * ms, 200 * ms};
    w.c.conditions.cannot_run[at(b)].insert("web-server");
    w.begin_move();
    for (int step = 0; step < 2000; ++step) ASSERT_TRUE(w.keeps_serving(a, ms) && w.on(a, companion.resources.back().name));
    EXPECT_FALSE(w.web(a).draining_to);
}

TEST(Warm, AFailbackIsCancelledUntilTheStartSucceeds) {
    auto made = std::make_shared<Config>(*with_warm_server());
    made->spec.groups[0].failback.kind = FailbackSpec::Kind::immediate;
    Warm w(made);
    w.c.power_cut(a);
    w.run(5 * s);
    w.c.conditions.cannot_run[at(a)].insert("web-server");
    w.c.power_on(a);
    EXPECT_TRUE(w.keeps_serving(b, 20 * s));
    EXPECT_LT(w.c.machine(b).node->decision()->id.index, 12U) << "the attempts are not delayed";
    w.c.conditions.cannot_run[at(a)].clear();
    w.run(30 * s);
    EXPECT_TRUE(w.keeps_serving(a, s));
}

TEST(Warm, InAForcedMoveItStartsAgainWithItsGroup) {
    Warm w;
    w.c.conditions.cannot_run[at(b)].insert("web-server");
    Command move{"", Verb::move, "web", "beta"};
    move.force = true;
    w.order(a, move, 0);
    while (w.ip_on(a)) w.run(ms);
    w.c.conditions.cannot_run[at(b)].clear();
    w.run(2 * s);
    EXPECT_TRUE(w.ip_on(b) && w.server_on(b));
    EXPECT_TRUE(w.nothing_on(a));
    EXPECT_EQ(w.c.machine(b).node->status({w.c.clock(b), 0, 0}).groups[0].resources[1].report.restarts_in_window, 0) << "that was no failure of the group";
}

TEST(Warm, AStartThatHangsThereCancelsTheMove) {
    Warm w;
    w.c.conditions.start_hangs = 1;
    w.begin_move();
    w.run(5 * s);
    EXPECT_TRUE(w.ip_on(a) && w.server_on(a));
    w.c.conditions.start_hangs = 0;
    EXPECT_TRUE(w.keeps_serving(a, 90 * s));
    EXPECT_FALSE(w.web(a).draining_to);
}

TEST(Warm, AMoveThatIsCalledOffLeavesNothingThere) {
    Warm w;
    w.c.conditions.start = {500 * ms, 500 * ms};
    w.begin_move();
    w.run(200 * ms);
    w.order(a, Verb::pause, "beta");
    w.run(2 * s);
    EXPECT_TRUE(w.ip_on(a) && w.server_on(a));
    EXPECT_TRUE(w.nothing_on(b));
}

TEST(Warm, WhereTheNextOwnerIsLostMeanwhileNothingStops) {
    Warm w;
    w.c.conditions.start = {s, s};
    w.begin_move();
    w.run(200 * ms);
    w.c.conditions.nothing_may_stop = true;
    w.c.conditions.only_fault = "the next owner's loss";
    w.c.power_cut(b);
    w.run(5 * s);
    EXPECT_TRUE(w.ip_on(a) && w.server_on(a));
    EXPECT_FALSE(w.web(a).draining_to);
}

// The links are back before any permit is over, and the move was called off by then.
TEST(Warm, AShortBreakMeanwhileStopsNothingElse) {
    for (Ns away = 100 * ms; away < 1500 * ms; away += 50 * ms) {
        Warm w;
        w.c.logging = true;
        w.begin_move();
        while (!w.server_on(b)) w.run(ms / 50);
        for (auto n : {a, b}) w.c.cut(n, true);
        w.run(away);
        for (auto n : {a, b}) w.c.cut(n, false);
        w.run(10 * s);
        for (auto const& line : w.c.log) EXPECT_EQ(line.find("while the group was still running on this node"), std::string::npos) << away / ms << " ms: " << line;
        EXPECT_TRUE(w.ip_on(a) != w.ip_on(b));
    }
}

// The address is gone here for good: nobody waits for the server on beta to be there.
TEST(Warm, AGroupThatFailsOverDoesNotWait) {
    Warm w;
    w.c.conditions.cannot_run[at(a)].insert("web-ip");
    w.c.conditions.start_hangs = 1;
    w.c.resource_dies(a, "web-ip");
    w.run(20 * s);
    w.c.conditions.start_hangs = 0;
    w.run(20 * s);
    EXPECT_TRUE(w.ip_on(b));
}

TEST(Warm, ItsAddressMayFailWithoutIt) {
    Warm w;
    w.c.resource_dies(a, "web-ip");
    while (!w.ip_on(a)) {
        w.run(ms);
        EXPECT_TRUE(w.server_on(a));
    }
}

}  // namespace
