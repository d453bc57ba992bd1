// When the quorum disk is trusted: test writes, a node that leaves, a disk that returns, and a disk that was restored.
#include "clusterd/core/membership/disk_view.hpp"
#include "tests/unit/core/pair.hpp"

#include <gtest/gtest.h>

namespace {

using namespace clusterd;
using namespace clusterd::sim;

struct TrustingPair : Pair {
    using Pair::Pair;

    QuorumState disk_state(NodeIndex node) { return c.machine(node).node->status({c.clock(node), 0, 0}).quorum.state; }
    void disk_off(bool off) {
        for (NodeIndex const node : {a, b}) c.disk_fails(node, off);
    }
    void restart_cleanly(NodeIndex node) {
        c.leave(node);
        run(6 * s);
        c.start_service(node);
        run(6 * s);
    }
    void links_cut(bool cut) {
        for (NodeIndex const from : {a, b}) c.cut(from, cut);
        run(5 * s);
    }
    // Leaves newer slots on the disk, and returns the older contents.
    QuorumDisk back_up_and_split() {
        QuorumDisk backup = c.disk;
        links_cut(true);
        return backup;
    }
};

TEST(VoteTrust, AFullDiskIsNoticedBeforeATakeoverNeedsIt) {
    TrustingPair p;
    auto const slots = p.c.disk.slot;
    p.c.disk.full = true;
    p.run(12 * s);
    for (NodeIndex const node : {a, b}) EXPECT_EQ(p.disk_state(node), QuorumState::failed);
    EXPECT_TRUE(p.web_on(a));
    p.c.disk.full = false;
    p.run(2 * s);
    for (NodeIndex const node : {a, b}) EXPECT_EQ(p.disk_state(node), QuorumState::ok);
    EXPECT_EQ(p.c.disk.slot, slots);
}

TEST(VoteTrust, TheNodeThatStaysServesHoweverRecentlyTheDiskFailed) {
    using Fault = void (*)(TrustingPair&, NodeIndex);
    std::array<Fault, 5> const faults{
        [](TrustingPair& p, NodeIndex) { p.disk_off(true); },
        [](TrustingPair& p, NodeIndex) { p.c.disk_hangs(a, true), p.c.disk_hangs(b, true); },
        [](TrustingPair& p, NodeIndex) { p.c.disk.full = true; },
        [](TrustingPair& p, NodeIndex stays) { p.c.disk_fails(stays, true); },
        [](TrustingPair& p, NodeIndex stays) { p.c.disk_hangs(stays, true); },
    };
    for (std::size_t fault = 0; fault < faults.size(); ++fault)
        for (NodeIndex const stays : {a, b})
            for (Ns const delay : {0 * ms, 700 * ms, 2 * s}) {
                TrustingPair p;
                faults[fault](p, stays);
                p.run(delay);
                p.c.leave(other(stays));
                p.run(8 * s);
                EXPECT_TRUE(p.c.machine(other(stays)).left && p.web_on(stays)) << fault << " " << delay;
            }
}

TEST(VoteTrust, ALeaverWhoseOwnTestHangsReturnsItsVote) {
    TrustingPair p;
    p.c.disk_hangs(b, true);
    p.c.leave(b);
    p.run(5 * s);
    EXPECT_TRUE(has_one_vote(*p.c.machine(a).node->decision()));
}

TEST(VoteTrust, ADiskThatWasOffDuringRestartsAllowsATakeover) {
    for (bool const both_restart : {false, true}) {
        TrustingPair p;
        p.disk_off(true);
        p.restart_cleanly(b);
        if (both_restart) p.restart_cleanly(a);
        NodeIndex const owner = p.web().owner;
        p.c.power_cut(owner);
        p.run(5 * s);
        EXPECT_TRUE(p.nothing_on(other(owner)));
        p.disk_off(false);
        p.run(5 * s);
        EXPECT_TRUE(p.web_on(other(owner)));
    }
}

// The simulator ends the test if beta builds on a decision that is older than a committed one.
TEST(VoteTrust, ARestartDoesNotMakeARestoredDiskVote) {
    TrustingPair p;
    QuorumDisk const backup = p.back_up_and_split();
    ASSERT_EQ(p.order(a, Verb::offline, "mail"), Outcome::done);
    for (NodeIndex const node : {a, b}) p.c.power_cut(node);
    p.run(3 * s);
    p.c.disk = backup;
    p.c.power_on(b);
    p.run(10 * s);
    EXPECT_FALSE(p.c.permitted(b));
    p.c.power_on(a);
    p.links_cut(false);
    p.run(5 * s);
    EXPECT_TRUE(p.web_on(a));
    EXPECT_EQ(p.disk_state(b), QuorumState::ok);
}

TEST(VoteTrust, ADiskThatKnowsItIsACopyGivesNoVote) {
    TrustingPair p;
    QuorumDisk backup = p.c.disk;
    backup.known_as_copy = true;
    p.c.power_cut(b);
    p.run(5 * s);
    p.c.power_cut(a);
    p.run(3 * s);
    p.c.disk = backup;
    p.c.power_on(b);
    p.run(10 * s);
    EXPECT_FALSE(p.c.permitted(b));
}

TEST(VoteTrust, ARestoredDiskDoesNotVoteInASplitBeforeItIsAccepted) {
    TrustingPair p;
    QuorumDisk const backup = p.back_up_and_split();
    p.links_cut(false);
    p.c.disk = backup;
    for (int wait = 0; wait < 2000 && p.disk_state(b) == QuorumState::ok; ++wait) p.run(ms);
    p.c.power_cut(a);
    p.run(10 * s);
    EXPECT_FALSE(p.c.permitted(b));
}

TEST(VoteTrust, AJoinedPairAcceptsARestoredDisk) {
    for (NodeIndex const lost : {a, b}) {
        TrustingPair p;
        QuorumDisk const backup = p.back_up_and_split();
        p.links_cut(false);
        p.c.disk = backup;
        p.run(3 * s);
        p.c.power_cut(lost);
        p.run(5 * s);
        EXPECT_TRUE(p.web_on(other(lost)));
    }
}

}  // namespace
