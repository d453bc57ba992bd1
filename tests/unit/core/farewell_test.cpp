// The takeover after clusterd was killed on a machine that keeps running, with two whole simulated nodes.
#include "clusterd/core/membership/farewell.hpp"

#include "tests/unit/core/pair.hpp"

#include <gtest/gtest.h>

namespace {

using namespace clusterd;
using namespace clusterd::sim;

// Kills clusterd on alpha, runs the clean-up, and returns how long beta takes to begin starting a resource.
Ns takeover_after_clean_up(Pair& pair) {
    pair.c.kill_service(a);
    pair.c.clean_up(a);
    Ns const killed = pair.c.now;
    while (pair.nothing_on(b) && pair.c.now < killed + 5 * s) pair.run(ms);
    return pair.c.now - killed;
}

bool clean_up_wrote_mark(Pair const& pair) {
    return pair.c.memory.probes.contains("the clean-up wrote the stop mark");
}

TEST(Farewell, ThePeerTakesOverWithoutWaitingForAHeartbeatOrThePermit) {
    for (int phase = 0; phase < 10; ++phase) {
        Pair pair(config());
        pair.run(10 * s + phase * 5 * ms);
        ASSERT_TRUE(pair.web_on(a));
        EXPECT_LT(takeover_after_clean_up(pair), 45 * ms) << "phase " << phase;
        pair.run(2 * s);
        EXPECT_TRUE(pair.web_on(b));
        pair.c.start_service(a);
        pair.run(5 * s);
        EXPECT_EQ(pair.c.machine(a).resume.role, Role::joined);
    }
}

TEST(Farewell, AProcessThatSurvivesTheKillPreventsTheMark) {
    Pair pair(config());
    pair.run(10 * s);
    pair.c.machine(a).running.at("web-data").truth = Truth::dying;
    pair.c.machine(a).running.at("web-data").dies_at = pair.c.now + 60 * s;
    EXPECT_GT(takeover_after_clean_up(pair), 900 * ms);
    EXPECT_FALSE(clean_up_wrote_mark(pair));
}

TEST(Farewell, AResourceThatNeedsFencingPreventsTheMark) {
    auto const fenced = std::make_shared<Config>(*config());
    fenced->spec.groups.front().resources.back().attributes["protection"] = "fence";
    Pair pair(fenced);
    pair.run(10 * s);
    ASSERT_TRUE(pair.web_on(a));
    takeover_after_clean_up(pair);
    EXPECT_FALSE(clean_up_wrote_mark(pair));
    EXPECT_FALSE(pair.web_on(b));
}

TEST(Farewell, AGroupInMaintenanceCannotBeVerified) {
    Pair pair(config());
    pair.run(10 * s);
    Decision decision = *pair.c.machine(a).stored;
    EXPECT_EQ(unverifiable_resource(decision), nullptr);
    decision.groups.at("web").maintenance_until = 1;
    EXPECT_NE(unverifiable_resource(decision), nullptr);
}

TEST(Farewell, WithoutTheQuorumDiskThePeerWaitsForThePermit) {
    Pair pair(config());
    pair.run(10 * s);
    pair.c.disk_fails(a, true);
    EXPECT_GT(takeover_after_clean_up(pair), 900 * ms);
    pair.run(2 * s);
    EXPECT_TRUE(pair.web_on(b));
}

TEST(Farewell, DoesNotHoldUpTheRestartIfThePeerIsDown) {
    Pair pair(config());
    pair.c.power_cut(b);
    pair.run(5 * s);
    pair.c.kill_service(a);
    pair.c.clean_up(a);
    pair.run(200 * ms);
    EXPECT_TRUE(clean_up_wrote_mark(pair));
    EXPECT_FALSE(pair.c.machine(a).has_process());
}

TEST(Farewell, AnEmptiedStateDirectoryWritesNoMark) {
    Pair pair(config());
    pair.run(10 * s);
    Machine const& alpha = pair.c.machine(a);
    Farewell const farewell({a, 77, alpha.store + 1, alpha.terms, alpha.stored, true}, pair.c.now_at(a));
    EXPECT_EQ(farewell.progress(), Farewell::Progress::refused);
}

TEST(Farewell, TheMarkDoesNotCoverTheNextTerm) {
    Pair pair(config());
    pair.run(10 * s);
    pair.c.kill_service(b);
    pair.c.clean_up(b);
    pair.run(s);
    pair.c.start_service(b);
    pair.run(5 * s);
    ASSERT_TRUE(clean_up_wrote_mark(pair));
    ASSERT_EQ(pair.c.machine(b).resume.role, Role::joined);
    EXPECT_LT(pair.c.disk.slot[at(b)].stopped_term, pair.c.machine(a).resume.joined_term);
}

}  // namespace
