// Rules of protocol.md that random worlds hardly ever need, each by the one story in which it is all that stands between two owners, or
// between a pair and the loss of what it had decided. tests/mutants breaks them; these notice.
#include "tests/unit/core/pair.hpp"

#include <gtest/gtest.h>

namespace {

using namespace clusterd;
using namespace clusterd::sim;

void cut(Pair& p, bool on) {
    p.c.cut(a, on);
    p.c.cut(b, on);
}

// Two nodes that lost their stores have nothing to go on with; what the disk knows must not be forgotten by founding the cluster anew.
TEST(Rules, TwoBlankStoresFoundNothingNew) {
    Pair p;
    p.c.power_cut(a);
    p.c.power_cut(b);
    p.c.lose_store(a);
    p.c.lose_store(b);
    p.c.power_on(a);
    p.c.power_on(b);
    p.run(10 * s);
    for (auto n : {a, b}) {
        EXPECT_EQ(p.c.machine(n).resume.role, Role::seeking);
        EXPECT_TRUE(p.nothing_on(n));
    }
}

// Who has just joined may have granted a permit in that very moment: a takeover counts from there, not from the last heartbeat before.
TEST(Rules, JoiningCountsAsHearingThePeer) {
    Cluster c({config(), 1});
    c.power_on(a);
    c.power_on(b);
    while (c.machine(b).resume.role != Role::joined) c.run_until(c.now + ms / 10);
    EXPECT_GE(c.machine(b).resume.r_last, c.clock(b) - std::chrono::milliseconds(1));
}

// A disk that was put in the old one's place: it never heard of the decision, so it gives no permits.
TEST(Rules, ADiskThatIsNotListedIsNoVote) {
    Pair p;
    p.c.power_cut(b);
    p.run(5 * s);
    ASSERT_TRUE(p.web_on(a));
    QuorumDisk other_one;
    other_one.id = p.c.disk.id + 1;
    other_one.cluster = p.c.disk.cluster;
    p.c.disk = other_one;
    p.run(5 * s);
    EXPECT_FALSE(p.c.permitted(a));
    EXPECT_TRUE(p.all_off_or_frozen(a));
}

// A pair whose disk failed just when it made its first decision writes to it as soon as it answers: a fresh one would let a node that lost its
// store found the cluster anew.
TEST(Rules, AJoinedPairLeavesNoDiskFresh) {
    Cluster c({config(), 1});
    c.power_on(a);
    c.power_on(b);
    while (c.now < 10 * s && c.machine(a).resume.role != Role::joined) c.run_until(c.now + ms / 10);
    c.disk_fails(a, true);
    c.disk_fails(b, true);
    c.run_until(c.now + 3 * s);
    c.disk_fails(a, false);
    c.disk_fails(b, false);
    c.run_until(c.now + 5 * s);
    ASSERT_NE(c.machine(b).stored, nullptr);
    c.power_cut(a);
    c.power_cut(b);
    c.lose_store(a);
    c.power_on(a);
    c.run_until(c.now + 10 * s);
    EXPECT_EQ(c.machine(a).resume.role, Role::seeking) << "it knows nothing, and can't know that";
}

// A stop mark is of the term in which its node last stopped; for a new process as for its predecessor, one from before a later join is none.
TEST(Rules, ANewProcessKnowsInWhichTermItsPredecessorWasJoined) {
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        SCOPED_TRACE(seed);
        Pair p(config(), seed);
        cut(p, true);
        p.c.disk_fails(a, true);
        p.run(5 * s);  // beta wins the disk
        p.c.disk_fails(a, false);
        p.c.disk_fails(b, true);
        p.run(5 * s);  // beta stops
        p.c.disk_fails(b, false);
        p.run(100 * ms);  // and marks its slot, before anybody wins
        cut(p, false);
        p.run(10 * s);
        ASSERT_EQ(p.order(a, Verb::move, "web", "beta"), Outcome::done);
        cut(p, true);  // beta goes on with what alpha granted it last
        p.c.disk_fails(b, true);
        p.c.kill_service(a);
        p.c.start_service(a);
        p.run(5 * s);  // two owners would be noticed by themselves
        EXPECT_TRUE(p.web_on(a));
    }
}

// An offer is to one process: its successor was never asked what it has.
TEST(Rules, AnOfferToThePredecessorIsNotTaken) {
    Pair p;
    p.c.power_cut(b);
    p.run(5 * s);
    cut(p, true);
    p.c.disk_fails(a, true);
    p.run(5 * s);  // alpha seeks, and hears nobody
    auto& m = p.c.machine(a);
    ASSERT_EQ(m.resume.role, Role::seeking);
    Heartbeat h;
    h.from = b;
    h.incarnation = m.resume.peer_incarnation;
    h.sent = p.c.clock(b);
    h.highest = h.offer.term = m.terms.highest + (leader_of(m.terms.highest + 1) == b ? 1 : 2);
    h.offer.to = m.incarnation + 1;
    h.echo = {m.incarnation, p.c.clock(a)};
    for (Effect const& e : m.node->step(p.c.now_at(a), event::HeartbeatReceived{h, 0})) {
        auto const* x = std::get_if<effect::Persist>(&e);
        EXPECT_TRUE(!x || x->terms.joined < h.offer.term);
    }
    EXPECT_EQ(m.node->resume_state().peer_incarnation, h.incarnation) << "else this shows nothing";
}

// The standby stores the term that it would take before it writes it. Told by its next incarnation, that would be a higher right than the owner's,
// which would end everything and claim the disk anew.
TEST(Rules, AClaimThatWasOnlyStoredIsNoRight) {
    Pair p;
    for (auto word : {"web", "mail"}) p.order(a, Verb::move, word, "beta");
    cut(p, true);
    p.run(2 * s);
    auto const& owner = p.c.machine(b);
    Term const term = owner.resume.alone_term;
    ASSERT_EQ(owner.resume.role, Role::alone);
    ASSERT_GT(p.c.machine(a).terms.alone, term) << "else this shows nothing";
    p.c.power_cut(a);
    p.c.power_on(a);
    p.run(20 * s);
    EXPECT_EQ(owner.resume.alone_term, term);
    EXPECT_TRUE(p.web_on(b));
}

// The cluster was made anew while beta was off, with the same name and key. What beta remembers has the higher numbers, and counts for nothing.
TEST(Rules, TheStateOfAFormerClusterIsNotTakenOver) {
    Pair p;
    p.c.power_cut(b);
    p.run(5 * s);
    auto former = std::make_shared<Decision>(*p.c.machine(b).stored);
    former->id = {40, 7};
    former->cluster = {9, 9, 9};
    former->groups.at("web").wanted_online = false;
    p.c.machine(b).stored = former;
    p.c.machine(b).terms.highest = p.c.machine(b).terms.joined = 40;
    DecisionId const before = p.c.machine(a).node->decision()->id;
    p.c.power_on(b);
    p.run(10 * s);
    EXPECT_EQ(p.c.machine(b).resume.role, Role::seeking);
    EXPECT_TRUE(p.web_on(a));
    EXPECT_GE(p.c.machine(a).node->decision()->id, before);
    EXPECT_NE(p.c.machine(a).node->decision()->cluster, former->cluster);
    auto const warnings = p.c.machine(a).node->status(p.c.now_at(a)).warnings;
    EXPECT_TRUE(std::any_of(warnings.begin(), warnings.end(), [](auto const& w) { return w.find("state of a different cluster") != w.npos; }));
}

// Its maker didn't know yet what this node has stored since: a term that is over would be joined once more.
TEST(Rules, AnOfferOfATermThatIsOverIsNotTaken) {
    int seeking = 0;
    for (auto n : {a, b}) {
        Pair p;
        cut(p, true);
        p.run(5 * s);
        auto const& machine = p.c.machine(n);
        if (machine.resume.role != Role::seeking) continue;
        ++seeking;
        Term over = machine.resume.joined_term;
        while (leader_of(over) == n) --over;
        Heartbeat offers;
        offers.from = other(n);
        offers.incarnation = p.c.machine(other(n)).incarnation;
        offers.sent = p.c.clock(other(n));
        offers.role = Role::alone;
        offers.echo = {machine.incarnation, p.c.clock(n)};
        offers.offer = {over, machine.incarnation};
        (void)p.c.machine(n).node->step(p.c.now_at(n), event::HeartbeatReceived{offers, 0});
        EXPECT_EQ(p.c.machine(n).node->resume_state().role, Role::seeking);
    }
    EXPECT_EQ(seeking, 1);
}

}  // namespace
