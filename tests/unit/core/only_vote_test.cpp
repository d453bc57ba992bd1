// Dynamic quorum: who leaves cleanly while no quorum disk could let the other node go on gives its vote back.
#include "clusterd/core/membership/membership.hpp"
#include "tests/unit/core/pair.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace {

using namespace clusterd;
using namespace clusterd::sim;

ConfigPtr without_disk() {
    auto made = std::make_shared<Config>(*config());
    made->spec.quorum_disk.reset();
    return made;
}

struct Leaving : Pair {
    explicit Leaving(ConfigPtr with = config()) : Pair(std::move(with)) {}
    std::array<StoreId, 3> votes(NodeIndex seen_by) { return c.machine(seen_by).node->decision()->stores; }
    bool only_vote(NodeIndex n) { return votes(n)[at(n)] != 0 && votes(n)[at(other(n))] == 0 && votes(n)[2] == 0; }
    void leaves(NodeIndex n) {
        c.leave(n);
        run(5 * s);
        ASSERT_EQ(c.machine(n).node, nullptr);
    }
    void disk_fails(bool failing) {
        for (auto& disk : c.conditions.disk) disk.failing = failing;
        run(3 * s);
    }
};

TEST(OnlyVote, WithoutAQuorumDiskTheOtherNodeGoesOn) {
    for (auto leaver : {a, b}) {
        Leaving p(without_disk());
        NodeIndex const stays = other(leaver);
        ASSERT_TRUE(p.web_on(a));
        p.leaves(leaver);
        p.run(60 * s);
        EXPECT_TRUE(p.web_on(stays));
        EXPECT_TRUE(p.only_vote(stays));
        p.c.power_cut(stays);
        p.run(5 * s);
        p.c.power_on(stays);
        p.run(10 * s);
        EXPECT_TRUE(p.web_on(stays)) << "its own store says that nobody else can run anything";
        p.c.start_service(leaver);
        p.run(10 * s);
        for (auto n : {a, b}) EXPECT_THAT(p.votes(n), testing::ElementsAre(testing::Ne(0u), testing::Ne(0u), 0u));
        p.c.power_cut(leaver);
        p.run(10 * s);
        EXPECT_TRUE(p.all_off_or_frozen(stays)) << "one vote of two";
    }
}

TEST(OnlyVote, WhoLeftCanNotBeginByItself) {
    Leaving p(without_disk());
    p.leaves(b);
    p.c.power_cut(a);
    p.c.start_service(b);
    p.run(60 * s);
    EXPECT_TRUE(p.nothing_on(b));
    p.c.power_on(a);
    p.run(10 * s);
    EXPECT_TRUE(p.web_on(a));
    EXPECT_THAT(p.votes(b), testing::Not(testing::Contains(0u).Times(2)));
}

TEST(OnlyVote, AQuorumDiskThatFailsIsNotNeededAndCountsAgainWithBothNodes) {
    Leaving p;
    StoreId const disk = p.votes(a)[2];
    p.disk_fails(true);
    p.leaves(b);
    p.run(60 * s);
    EXPECT_TRUE(p.web_on(a));
    p.disk_fails(false);
    EXPECT_TRUE(p.only_vote(a)) << "alone it needs no other";
    p.c.start_service(b);
    p.run(10 * s);
    EXPECT_EQ(p.votes(a)[2], disk);
    EXPECT_EQ(p.votes(b)[2], disk);
    p.c.power_cut(a);
    p.run(10 * s);
    EXPECT_TRUE(p.web_on(b)) << "by the disk";
}

// Else the one that stays could go on by a decision that the other one, with the disk, never heard of.
TEST(OnlyVote, IsSoAfterADecisionThatListsTheDisk) {
    Leaving p;
    auto const before = p.votes(a);
    p.disk_fails(true);
    p.leaves(b);
    std::vector<std::array<StoreId, 3>> lists;
    for (auto const& [id, made] : p.c.memory.decisions)
        if (lists.empty() || lists.back() != made.decision->stores) lists.push_back(made.decision->stores);
    using List = std::array<StoreId, 3>;
    EXPECT_THAT(lists, testing::ElementsAre(before, List{before[0], 0, before[2]}, List{before[0], 0, 0}));
}

TEST(OnlyVote, AQuorumDiskThatAnswersKeepsItsVote) {
    Leaving p;
    auto const before = p.votes(a);
    p.leaves(b);
    p.run(5 * s);
    EXPECT_EQ(p.votes(a), before);
    p.c.power_cut(a);
    p.c.start_service(b);
    p.run(10 * s);
    EXPECT_TRUE(p.web_on(b)) << "and so the one that left can take over";
}

// What says that a node left may be stored there alone, where it was stopped in that moment, or the other one was, too.
TEST(OnlyVote, BothAreJoinedAgainWhateverOfItIsStored) {
    for (auto const& [first, with_disk] : {std::pair(a, false), {b, false}, {a, true}, {b, true}})
        for (Ns later = 0; later < 25 * ms; later += ms / 4) {
            Leaving p(with_disk ? config() : without_disk());
            if (with_disk) p.disk_fails(true);
            p.c.leave(first);
            p.run(later);
            p.c.leave(other(first));
            p.run(5 * s);
            for (auto n : {a, b}) p.c.start_service(n);
            p.run(10 * s);
            EXPECT_TRUE(p.web_on(a) || p.web_on(b)) << later;
        }
}

TEST(OnlyVote, AQuorumDiskThatHangsIsNotNeededEither) {
    for (auto leaver : {a, b}) {
        Leaving p;
        for (auto& disk : p.c.conditions.disk) disk.hanging = true;
        p.run(5 * s);
        p.leaves(leaver);
        p.run(30 * s);
        EXPECT_TRUE(p.web_on(other(leaver)));
    }
}

// Each node reads the disk once a second at its own time, so the peer may report the hang up to a second later.
TEST(OnlyVote, ALeaverWaitsUntilItsPeerCanKnowThatTheDiskHangs) {
    for (Ns phase = 0; phase < 1 * s; phase += 100 * ms) {
        Leaving p;
        p.c.power_cut(b);  // The nodes' reads get out of step.
        p.run(2500 * ms);
        p.c.power_on(b);
        p.run(90 * s);
        p.run(phase);
        for (auto& disk : p.c.conditions.disk) disk.hanging = true;
        auto const disk_state = [&] { return p.c.machine(b).node->status({p.c.clock(b), 0, 0}).quorum.state; };
        while (disk_state() != QuorumState::slow) p.run(10 * ms);
        p.c.leave(b);
        p.run(10 * s);
        EXPECT_TRUE(p.c.machine(b).left);
        EXPECT_TRUE(p.web_on(a)) << "the hang began at " << phase / ms << " ms";
    }
}

// It failed while a node was away, and is back for the other one only, which doesn't lead.
TEST(OnlyVote, ADiskThatHasNoVoteKeepsNobodyFromGoingOn) {
    Leaving p;
    p.disk_fails(true);
    p.leaves(a);
    p.c.start_service(a);
    p.run(10 * s);
    p.c.conditions.disk[at(a)].failing = false;
    p.run(5 * s);
    p.leaves(b);
    p.run(30 * s);
    EXPECT_TRUE(p.web_on(a));
}

// Its peer had gone on by itself and decided more than it knows; what is decided by an operator's force counts all the same.
TEST(OnlyVote, WhoWasForcedMeanwhileIsFollowed) {
    for (auto forced : {a, b})
        for (bool with_disk : {false, true}) {
            Leaving p(with_disk ? config() : without_disk());
            if (with_disk) p.disk_fails(true);
            NodeIndex const gone = other(forced);
            p.leaves(forced);
            for (int i = 0; i < 3; ++i) p.order(gone, i % 2 ? Verb::online : Verb::offline, "mail");
            p.c.power_cut(gone);
            p.c.start_service(forced);
            p.run(5 * s);
            p.c.force(forced);
            p.run(5 * s);
            ASSERT_TRUE(p.web_on(forced));
            p.c.power_on(gone);  // its links are well: a resource on both nodes would end the test
            p.run(10 * s);
            EXPECT_TRUE(p.web_on(forced));
            EXPECT_TRUE(p.c.permitted(gone));
        }
}

// The first decision, stored on one node alone.
TEST(OnlyVote, APairWithoutADiskBeginsAlsoWhereItsFirstDecisionWasStoredOnOneNode) {
    for (Ns cut = 0; cut < 30 * ms; cut += ms / 2) {
        Cluster c({without_disk(), 1});
        c.power_on(a);
        c.power_on(b);
        while (c.memory.role[at(a)] != Role::joined) c.run_until(c.now + ms / 4);
        c.run_until(c.now + cut);
        for (auto n : {a, b}) c.power_cut(n);
        for (auto n : {a, b}) c.power_on(n);
        c.run_until(c.now + 10 * s);
        EXPECT_TRUE(c.permitted(a) && c.permitted(b)) << cut;
    }
}

// A node whose store says that the other one left. Everything it wants stored is stored at once.
struct Remaining {
    Remaining() {
        Membership::Surroundings around;
        around.newest = {3, 4};
        around.listed = {5, 0, 0};
        node.observe(around);
    }
    void run(Ns by, std::function<void(Now, Effects&)> const& hears = {}) {
        for (Ns const until = at + by; at < until; at += 20 * ms) {
            Now const now{Instant{at}, 0, 0};
            Effects out;
            if (hears) hears(now, out);
            node.advance(now, out);
            node.persisted(now, node.wanted_terms(), Duration{1}, out);
        }
    }
    // A peer of this role, which has stored this decision, and hears this node.
    void run_beside(Role role, DecisionId newest) {
        run(5 * s, [&](Now now, Effects& out) {
            Heartbeat h;
            h.from = b;
            h.incarnation = 22;
            h.sent = now.mono;
            h.role = role;
            h.echo = {11, now.mono};
            h.store = 6;
            h.newest = newest;
            node.on_heartbeat(now, h, out);
        });
    }
    static constexpr Ns started = 1000 * s;
    Ns at = started;
    Membership node{{a, 11, 5, true}, {}, {Instant{started}, 0, 0}};
};

TEST(OnlyVote, IsAloneByWhatItHasStored) {
    Remaining p;
    p.run(200 * ms);
    EXPECT_EQ(p.node.role(), Role::seeking) << "it listens first";
    p.run(5 * s);
    EXPECT_EQ(p.node.role(), Role::alone);
    EXPECT_TRUE(p.node.permitted({Instant{p.at}, 0, 0}));
    EXPECT_GE(p.node.takeover_at(), Instant{p.started} + p.node.surroundings().timing.permit_with_drift()) << "the other one may still have a permit of before this start";
}

TEST(OnlyVote, TakesInWhoComesBack) {
    Remaining p;
    p.run_beside(Role::seeking, {3, 4});
    EXPECT_EQ(p.node.role(), Role::alone);
}

// As in a machine that was set back to a snapshot: the other one may have come back since, and run everything.
TEST(OnlyVote, AnOldCopyOfTheStoreIsNotBelieved) {
    for (Role role : {Role::alone, Role::joined}) {
        Remaining p;
        p.run_beside(role, {3, 4});
        EXPECT_EQ(p.node.role(), Role::seeking);
    }
    Remaining by_word;
    by_word.run_beside(Role::seeking, {5, 1});
    EXPECT_EQ(by_word.node.role(), Role::seeking);

    Remaining by_disk;
    Now const now{Instant{by_disk.at}, 0, 0};
    Effects out;
    by_disk.node.advance(now, out);
    auto const read = std::find_if(out.begin(), out.end(), [](Effect const& e) { return std::holds_alternative<effect::DiskRead>(e); });
    ASSERT_NE(read, out.end());
    event::DiskReadDone done{.id = std::get<effect::DiskRead>(*read).id, .started = now.mono, .disk = 7};
    done.peer.newest = {5, 1};
    by_disk.node.on_read(now, done, out);
    by_disk.run(5 * s);
    EXPECT_EQ(by_disk.node.role(), Role::seeking);
}

}  // namespace
