// A node that can't do its part though it is heard: it can't store what it would join in, stores it late, or nothing but heartbeats passes. The other
// one, which is well, must not wait for it for ever, nor be ended by it.
#include "tests/unit/core/pair.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace {

using namespace clusterd;
using namespace clusterd::sim;
using testing::HasSubstr;

// Beta is off and the disk fails; by force alpha runs web, and has taken mail offline. Only its own store knows that.
DecisionId decide_by_force(Pair& p) {
    p.c.power_cut(b);
    p.c.disk_fails(a, true);
    p.run(5 * s);
    p.c.force(a);
    p.run(3 * s);
    EXPECT_TRUE(p.web_on(a));
    EXPECT_EQ(p.order(a, Verb::offline, "mail"), Outcome::done);
    return p.c.memory.committed;
}

DecisionId known_without_alpha(Pair& p) { return std::max({p.c.machine(b).stored->id, p.c.disk.slot[0].newest, p.c.disk.slot[1].newest}); }

TEST(Hindered, WhoCanStoreNothingDoesNotKeepTheOtherOneFromGoingOn) {
    for (auto n : {a, b}) {
        Pair p;
        p.c.conditions.store[at(n)].failing = true;
        p.c.power_cut(other(n));
        p.run(5 * s);
        EXPECT_TRUE(p.all_off_or_frozen(n));
        p.c.power_on(other(n));
        p.run(10 * s);
        EXPECT_EQ(p.c.machine(other(n)).resume.role, Role::alone);
        EXPECT_TRUE(p.web_on(other(n))) << "it has two of three votes";
        p.c.conditions.store[at(n)].failing = false;
        p.run(5 * s);
        EXPECT_EQ(p.c.machine(n).resume.role, Role::joined);
    }
}

TEST(Hindered, AClaimThatIsStoredLateEndsNobody) {
    for (auto n : {a, b})
        for (Ns stalls = 500 * ms; stalls < 3 * s; stalls += 100 * ms) {
            Pair p;
            p.c.conditions.store[at(n)].stalls = stalls;
            for (auto each : {a, b}) p.c.cut(each, true);
            p.run(2 * s);
            auto const& winner = p.c.machine(other(n));
            if (winner.resume.role != Role::alone) continue;  // it was stored in time
            Term const term = winner.resume.alone_term;
            p.run(8 * s);
            EXPECT_EQ(winner.resume.alone_term, term) << stalls / ms << " ms";
            EXPECT_TRUE(p.web_on(other(n)));
        }
}

// The sync channel is lost while they are joined, or breaks as soon as it is used: what runs goes on, and what fails on its node for good is taken over all the same.
TEST(Hindered, WhereOnlyHeartbeatsPassAFailedGroupIsTakenOver) {
    for (auto n : {a, b})
        for (bool Conditions::*const trouble : {&Conditions::only_heartbeats, &Conditions::only_small}) {
            Pair p;
            if (n == b) {
                for (char const* group : {"web", "mail"}) ASSERT_EQ(p.order(a, {"", Verb::move, group, "beta"}), Outcome::done);
            }
            ASSERT_TRUE(p.web_on(n));
            p.c.conditions.*trouble = true;
            p.run(30 * s);
            ASSERT_TRUE(p.web_on(n)) << "nobody goes for want of talk alone";
            EXPECT_EQ(p.c.machine(n).resume.role, Role::joined);
            p.dies(n, "web-server");
            p.run(10 * s);
            ASSERT_TRUE(p.web_on(n)) << "nor for a restart";
            p.c.resource_breaks(n, "web-server");
            p.run(30 * s);
            EXPECT_TRUE(p.web_on(other(n)));
            EXPECT_TRUE(p.nothing_on(n));
            EXPECT_THAT(p.warnings(n), HasSubstr("released its permit to run resources, because the TCP connection between the nodes is down"));
            p.c.conditions.*trouble = false;
            p.run(10 * s);
            EXPECT_EQ(p.c.machine(n).resume.role, Role::joined) << "soon, not after a minute";
            EXPECT_TRUE(p.web_on(other(n)));
        }
}

// The other one may have heard of the failure just before. It stays, since it is the one that can help.
TEST(Hindered, WhereOnlyHeartbeatsPassTheOneWithTheFailedGroupGoes) {
    for (Ns later = 0; later < 2 * s; later += 50 * ms) {
        Pair p;
        for (char const* group : {"web", "mail"}) ASSERT_EQ(p.order(a, {"", Verb::move, group, "beta"}), Outcome::done);
        p.c.conditions.break_after = {ms, ms};
        p.c.resource_breaks(b, "web-server");
        p.run(later);
        p.c.conditions.only_heartbeats = true;
        p.run(25 * s);
        EXPECT_TRUE(p.web_on(a)) << later / ms;
    }
}

// Seed 82029705. Before the follower has the decision, while it stores it, or with its answer on the way.
TEST(Hindered, WhatBothHaveStoredCountsThoughTheChannelWentJustThen) {
    int both_have_it = 0, only_the_leader = 0;
    for (auto n : {a, b})
        for (Ns later = 0; later < 500 * ms; later += 20 * ms) {
            Pair p;
            ASSERT_EQ(p.order(a, Verb::move, "web", n == a ? "alpha" : "beta"), Outcome::done);
            ASSERT_EQ(p.order(a, Verb::offline, "web"), Outcome::done);
            p.c.conditions.break_after = {ms, ms};
            p.c.conditions.fsync = {200 * ms, 200 * ms};
            p.order(p.leader(), {"", Verb::online, "web"}, later);
            p.c.conditions.only_heartbeats = true;
            p.run(15 * s);
            bool const committed = p.c.machine(a).stored->id == p.c.machine(b).stored->id;
            ++(committed ? both_have_it : only_the_leader);
            EXPECT_EQ(p.web_on(n), committed) << later / ms << " ms";
            EXPECT_EQ(p.c.machine(n).resume.role, Role::joined);
        }
    EXPECT_GT(both_have_it, 0);
    EXPECT_GT(only_the_leader, 0);
}

// Seed 86176951. Nobody can say that the other group is online: it is given the time that its start may take.
TEST(Hindered, WhereOnlyHeartbeatsPassAGroupDoesNotWaitForEverForAnother) {
    auto ordered = std::make_shared<Config>(*config());
    ordered->spec.groups[1].after = "web";
    for (auto& r : ordered->spec.groups[0].resources) r.online_timeout = std::chrono::seconds(10);
    Pair p(ordered);
    ASSERT_EQ(p.order(a, Verb::move, "mail", "beta"), Outcome::done);
    for (char const* group : {"mail", "web"}) ASSERT_EQ(p.order(a, Verb::offline, group), Outcome::done);
    p.c.conditions.start = {9 * s, 9 * s};
    for (char const* group : {"web", "mail"}) p.order(a, {"", Verb::online, group}, 100 * ms);
    p.c.conditions.only_heartbeats = true;
    p.run(17 * s);
    ASSERT_FALSE(p.web_on(a));
    EXPECT_TRUE(p.nothing_on(b));
    p.run(45 * s);
    EXPECT_TRUE(p.web_on(a));
    EXPECT_TRUE(p.on(b, "mail-ip"));
}

// It would stop what serves, and nobody could say so.
TEST(Hindered, NoMoveBeginsOnAHeartbeatsWord) {
    int unanswered = 0;
    for (Ns later = 0; later < 500 * ms; later += 20 * ms) {
        Pair p;
        p.c.conditions.break_after = {ms, ms};
        p.c.conditions.fsync = {200 * ms, 200 * ms};
        p.order(a, {"", Verb::move, "web", "beta"}, later);
        p.c.conditions.only_heartbeats = true;
        p.run(2 * s);
        if (!p.web_on(a)) continue;  // it was answered in time
        unanswered += p.c.machine(a).stored->id == p.c.machine(b).stored->id;
        p.run(15 * s);
        EXPECT_TRUE(p.web_on(a)) << later / ms << " ms";
    }
    EXPECT_GT(unanswered, 0);
}

TEST(Hindered, WhereOnlyHeartbeatsPassAMovesLastStopIsNotCutShort) {
    Pair p;
    p.c.conditions.break_after = {ms, ms};
    p.c.conditions.stop = {2900 * ms, 2900 * ms};
    p.order(a, {"", Verb::move, "web", "beta"}, 50 * ms);
    p.c.conditions.only_heartbeats = true;
    p.run(5500 * ms);
    EXPECT_TRUE(p.c.permitted(a));
    p.run(10 * s);
    EXPECT_TRUE(p.web_on(b));
}

TEST(Hindered, WhereOnlyHeartbeatsPassANewWorkerRestartsWhatDies) {
    for (auto n : {a, b}) {
        Pair p;
        ASSERT_EQ(p.order(a, Verb::move, "web", n == a ? "alpha" : "beta"), Outcome::done);
        p.c.conditions.only_heartbeats = true;
        p.c.kill_worker(n, 20 * ms);
        p.run(10 * s);
        ASSERT_TRUE(p.web_on(n));
        p.dies(n, "web-server");
        p.run(10 * s);
        EXPECT_TRUE(p.web_on(n));
    }
}

TEST(Hindered, WhereOnlyHeartbeatsPassANewWorkerStartsNothingThatOnlyItsOwnStoreWants) {
    Pair p;
    NodeIndex const leader = p.leader();
    ASSERT_EQ(p.order(a, Verb::move, "web", leader == a ? "alpha" : "beta"), Outcome::done);
    ASSERT_EQ(p.order(a, Verb::offline, "web"), Outcome::done);
    p.c.conditions.only_heartbeats = true;
    p.run(10 * s);
    p.order(leader, Verb::online, "web");
    ASSERT_GT(p.c.machine(leader).stored->id, p.c.machine(other(leader)).stored->id);
    p.c.kill_worker(leader, 20 * ms);
    p.run(15 * s);
    EXPECT_FALSE(p.on(leader, "web-data"));
}

// From the start on: joined, they could decide nothing for ever. One goes on by the disk.
TEST(Hindered, APairWhoseChannelBreaksWhenItIsUsedServes) {
    Pair p;
    for (auto n : {a, b}) p.c.power_cut(n);
    p.c.conditions.only_small = true;
    for (auto n : {a, b}) p.c.power_on(n);
    p.run(20 * s);
    EXPECT_TRUE(p.web_on(a) || p.web_on(b));
    p.c.conditions.only_small = false;
    p.run(10 * s);
    EXPECT_EQ(p.c.machine(a).resume.role, Role::joined);
}

TEST(Hindered, WhoSendsOnlyHeartbeatsTakesNoPowerAway) {
    Pair p;
    p.c.power_cut(a);
    p.run(5 * s);
    p.c.conditions.only_heartbeats = true;
    p.c.power_on(a);
    p.run(10 * s);
    ASSERT_TRUE(p.web_on(b));
    for (int i = 0; i < 2; ++i) p.dies(b, "web-server");
    EXPECT_TRUE(p.web_on(b)) << "started again";
    p.c.power_cut(b);
    p.run(5 * s);
    EXPECT_TRUE(p.web_on(a)) << "taken over by the disk";
    p.c.conditions.only_heartbeats = false;
    p.c.power_on(b);
    p.run(5 * s);
    EXPECT_EQ(p.c.machine(a).resume.role, Role::joined);
}

TEST(Hindered, APairThatHearsOnlyHeartbeatsStartsOnOneNode) {
    Pair p;
    for (auto n : {a, b}) p.c.power_cut(n);
    p.c.conditions.only_heartbeats = true;
    for (auto n : {a, b}) p.c.power_on(n);
    p.run(15 * s);
    EXPECT_TRUE(p.web_on(a) || p.web_on(b));
}

// The link is silent for a moment, and the peer, which is heard again, can't store that it joins: then it is the disk's, while there is time.
TEST(Hindered, AClaimComesInTimeForWhatRunsHere) {
    for (Ns silent = 250 * ms; silent < 1000 * ms; silent += 10 * ms) {
        Pair p;
        ASSERT_EQ(p.order(a, Verb::move, "web", "beta"), Outcome::done);  // with a group each, A lets B go first
        p.c.conditions.store[at(b)].failing = true;
        for (auto n : {a, b}) p.c.cut(n, true);
        for (Ns past = 0; past < 5 * s; past += 10 * ms) {
            if (past == silent)
                for (auto n : {a, b}) p.c.cut(n, false);
            p.run(10 * ms);
            ASSERT_TRUE(p.on(a, "mail-ip")) << "silent for " << silent / ms << " ms, after " << past / ms;
        }
    }
}

// A root filesystem turns read-only, and later its group could only run on the other node: nothing can be decided with this one.
TEST(Hindered, WhoCanStoreNothingLetsGoOfWhatFails) {
    for (auto n : {a, b}) {
        Pair p;
        if (n == b)
            for (char const* group : {"web", "mail"}) p.order(a, Verb::move, group, "beta");
        ASSERT_TRUE(p.web_on(n));
        p.c.conditions.store[at(n)].failing = true;
        p.run(60 * s);
        EXPECT_TRUE(p.web_on(n)) << "what runs goes on";
        EXPECT_EQ(p.c.machine(n).resume.role, Role::joined);
        p.c.network(n, false);
        p.run(20 * s);
        EXPECT_TRUE(p.web_on(other(n)));
        EXPECT_TRUE(p.on(other(n), "mail-ip"));
        EXPECT_EQ(p.c.machine(n).resume.role, Role::seeking);
        p.c.conditions.store[at(n)].failing = false;
        p.c.network(n, true);
        p.run(70 * s);
        EXPECT_EQ(p.c.machine(n).resume.role, Role::joined);
        EXPECT_TRUE(p.web_on(other(n)));
    }
}

// Seed 85015312. What it decided alone the other one finds on the quorum disk.
TEST(Hindered, WhoCanStoreNothingSinceItJoinedLetsGo) {
    Pair p;
    p.c.power_cut(b);
    p.run(5 * s);
    ASSERT_EQ(p.order(a, Verb::offline, "mail"), Outcome::done);
    p.c.conditions.fsync = {20 * ms, 20 * ms};
    p.c.power_on(b);
    for (int i = 0; i < 50'000 && p.c.machine(a).resume.role != Role::joined; ++i) p.run(ms / 10);
    p.c.conditions.store[at(a)].failing = true;
    p.run(10 * s);
    ASSERT_EQ(p.c.machine(a).resume.role, Role::joined);
    ASSERT_GT(p.c.machine(a).stored->id, p.c.machine(b).stored->id);
    p.dies(a, "web-server");
    p.run(20 * s);
    EXPECT_TRUE(p.web_on(b));
    EXPECT_FALSE(p.on(b, "mail-ip")) << "the operator's word stands";
}

// Trace 33, with a decision that counts: it was forced, and after a restart only this node's store holds it.
TEST(Hindered, WhoCanStoreNothingHandsDownWhatOnlyItKnows) {
    for (Role const role : {Role::alone, Role::joined}) {
        Pair p;
        DecisionId const forced = decide_by_force(p);
        p.c.power_cut(a);
        p.c.disk_fails(a, false);
        p.c.conditions.fsync = {20 * ms, 20 * ms};
        p.c.power_on(a);
        if (role == Role::joined) p.c.power_on(b);
        for (int i = 0; i < 100'000 && p.c.machine(a).resume.role != role; ++i) p.run(ms / 10);
        p.c.conditions.store[at(a)].failing = true;
        if (role == Role::alone) p.c.power_on(b);
        p.run(5 * s);
        ASSERT_EQ(p.c.machine(a).resume.role, role);
        ASSERT_EQ(p.c.machine(a).stored->id, forced);
        ASSERT_LT(known_without_alpha(p), forced);
        for (int i = 0; i < 20'000 && p.warnings(a).find("after writing the latest cluster state") == std::string::npos; ++i) p.run(ms);
        EXPECT_THAT(p.warnings(a), HasSubstr("in favour of beta after writing the latest cluster state to the quorum disk"));
        p.run(20 * s);
        EXPECT_TRUE(p.web_on(b));
        EXPECT_FALSE(p.on(b, "mail-ip")) << "the operator's word stands";
    }
}

// The channel goes at any moment of the join that would have told beta, which has the disk and could go on by that.
TEST(Hindered, WhatWasForcedOutlivesAJoinInVain) {
    int only_alpha_knew = 0;
    for (bool Conditions::*const trouble : {&Conditions::only_heartbeats, &Conditions::only_small})
        for (Ns later = 0; later < 60 * ms; later += 4 * ms) {
            Pair p;
            DecisionId const forced = decide_by_force(p);
            p.c.conditions.fsync = {20 * ms, 20 * ms};
            p.c.conditions.break_after = {ms, ms};
            p.c.power_on(b);
            for (int i = 0; i < 100'000 && p.c.machine(a).resume.role != Role::joined; ++i) p.run(ms / 10);
            p.run(later);
            p.c.conditions.*trouble = true;
            p.run(30 * s);
            EXPECT_TRUE(p.web_on(a)) << later / ms << " ms";
            only_alpha_knew += p.c.machine(a).resume.role == Role::joined && known_without_alpha(p) < forced;
            p.c.disk_fails(a, false);
            p.run(30 * s);
            p.c.power_cut(a);
            p.run(5 * s);
            EXPECT_TRUE(p.web_on(b)) << later / ms << " ms";
            EXPECT_FALSE(p.on(b, "mail-ip")) << "the operator's word stands, " << later / ms << " ms";
        }
    EXPECT_GT(only_alpha_knew, 0);
}

// Both get the disk back at once, and beta would be the one to win it: it runs no less, and has the higher id.
TEST(Hindered, WhatWasForcedGoesFirstToTheDisk) {
    Pair p;
    decide_by_force(p);
    ASSERT_EQ(p.order(a, Verb::offline, "web"), Outcome::done);
    DecisionId const forced = p.c.memory.committed;
    p.c.conditions.fsync = {20 * ms, 20 * ms};
    p.c.conditions.break_after = {ms, ms};
    p.c.power_on(b);
    for (int i = 0; i < 100'000 && p.c.machine(a).resume.role != Role::joined; ++i) p.run(ms / 10);
    p.run(4 * ms);
    p.c.conditions.only_heartbeats = true;
    p.run(30 * s);
    ASSERT_LT(known_without_alpha(p), forced);
    p.c.disk_fails(a, false);
    p.run(30 * s);
    EXPECT_GT(known_without_alpha(p), forced);
    EXPECT_TRUE(p.nothing_on(b)) << "the operator's word stands";
}

// Trace 30. The disk is of no use to the one, and the other has no vote.
TEST(Hindered, WhoCanStartNothingStillLetsInOneThatLostItsStore) {
    Pair p;
    p.c.power_cut(b);
    p.c.lose_store(b);
    p.run(5 * s);
    p.c.resource_sticks(a, "web-server", never);
    p.c.kill_worker(a, 2 * s);
    p.run(20 * s);
    ASSERT_EQ(p.c.machine(a).resume.role, Role::seeking);
    p.c.power_on(b);
    p.run(60 * s);
    EXPECT_TRUE(p.web_on(b));
}

// One storage was behind both of them: what still runs is better than nothing. Nor is a paused node one that would go on.
TEST(Hindered, WhoCanStoreNothingStaysWhereTheOtherOneWouldTakeNothing) {
    for (bool paused : {false, true}) {
        Pair p;
        if (paused) p.order(a, {"", Verb::pause, "beta"});
        p.c.conditions.store[at(a)].failing = true;
        p.c.conditions.store[at(b)].failing = !paused;
        p.c.network(a, false);
        for (int i = 0; i < 4 && paused; ++i) p.dies(a, "web-server");
        p.run(60 * s);
        EXPECT_EQ(p.c.machine(a).resume.role, Role::joined);
        EXPECT_TRUE(p.c.permitted(a));
        EXPECT_EQ(p.warnings(a).find("will step down when beta is ready to take over") == std::string::npos, paused) << p.warnings(a);
    }
}

// It was forced to go on without the disk: what it has decided neither that nor the other node knows.
TEST(Hindered, WhoGoesOnByForceIsNotGivenUpBecauseOnlyHeartbeatsCome) {
    Pair p;
    DecisionId const decided = decide_by_force(p);
    p.c.conditions.only_heartbeats = true;
    p.c.power_on(b);
    for (int i = 0; i < 300; ++i) {
        p.run(s / 10);
        ASSERT_TRUE(p.web_on(a)) << i;
    }
    p.c.conditions.only_heartbeats = false;
    p.run(5 * s);
    EXPECT_GE(p.c.machine(b).stored->id, decided);
    EXPECT_FALSE(p.c.machine(b).stored->groups.at("mail").wanted_online);
}

}  // namespace
