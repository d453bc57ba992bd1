#include "clusterd/core/model/last_node.hpp"

#include "tests/sim/replicated.hpp"
#include "tests/unit/core/riding_pair.hpp"

#include <gmock/gmock.h>

namespace clusterd::sim::last_node_tests {
namespace {

struct LastNodePair : RidingPair {
    explicit LastNodePair(ConfigPtr with = riding_config(true)) : RidingPair(std::move(with)) {
        c.power_cut(b);
        run(10 * s);
    }
    Decision const& decision() { return *c.machine(a).node->decision(); }
    bool has_all_votes() { return std::ranges::count(decision().stores, 0U) == 0 && decision().watched_disk == 0; }
    bool keeps_serving(Ns duration) {
        return time_until([this] { return !serves(a); }, duration) >= duration;
    }
    bool outlasts_third_vote() {
        fail_third_vote(true);
        return keeps_serving(20 * s);
    }
    void force_beta_while_alpha_is_off() {
        c.power_cut(a);
        c.power_on(b);
        run(5 * s);
        c.force(b);
        run(5 * s);
    }
};

TEST(LastNode, NeedsNoThirdVote) {
    LastNodePair pair;
    EXPECT_THAT(pair.warnings(a), testing::HasSubstr("this node has the only vote"));
    std::uint64_t const beat = pair.c.disk.slot[0].beat;
    pair.run(s);
    EXPECT_GT(pair.c.disk.slot[0].beat, beat) << "the peer's operator must see that it lives";
    EXPECT_TRUE(pair.outlasts_third_vote());
}

TEST(LastNode, KeepsTodaysRuleUnlessMarksBarThePeerFromEveryGroup) {
    EXPECT_FALSE(LastNodePair(riding_config(true, [](Spec& spec) { spec.has_marker = false; })).outlasts_third_vote());
    EXPECT_FALSE(
        LastNodePair(riding_config(false, [](Spec& spec) { spec.groups[0].possible[at(b)] = false; })).outlasts_third_vote());

    LastNodePair open(riding_config(true, [](Spec& spec) { spec.groups.push_back(riding_group("other")); }));
    EXPECT_EQ(open.order(a, Verb::offline, "other"), Outcome::done);
    EXPECT_EQ(open.status(a).facts.group_open_to_peer, "other");
    EXPECT_FALSE(open.outlasts_third_vote());

    LastNodePair closed(
        riding_config(true, [](Spec& spec) { spec.groups.emplace_back(riding_group("other")).possible[at(b)] = false; }));
    EXPECT_TRUE(closed.outlasts_third_vote());
}

TEST(LastNode, NeedsTheThirdVoteOrThePeerOnceAfterARestart) {
    for (bool const meets_peer : {false, true}) {
        LastNodePair pair;
        pair.fail_third_vote(true);
        pair.c.power_cut(a);
        pair.c.power_on(a);
        pair.run(30 * s);
        EXPECT_TRUE(pair.nothing_on(a));
        meets_peer ? pair.c.power_on(b) : pair.fail_third_vote(false);
        pair.run(10 * s);
        EXPECT_TRUE(pair.serves(a));
        if (!meets_peer) {
            EXPECT_TRUE(pair.outlasts_third_vote());
        }
    }
}

TEST(LastNode, AReturningPeerClaimsNothing) {
    LastNodePair pair;
    Term const claimed = pair.c.disk.slot[1].alone_term;
    pair.cut_links(true);
    pair.c.disk_fails(a, true);
    pair.c.power_on(b);
    EXPECT_TRUE(pair.keeps_serving(20 * s));
    EXPECT_EQ(pair.c.disk.slot[1].alone_term, claimed);
    EXPECT_THAT(pair.warnings(b), testing::HasSubstr("alpha has the only vote"));
}

TEST(LastNode, AClaimWithoutADecisionDoesNotStopIt) {
    LastNodePair pair;
    pair.c.disk.slot[1].alone_term = pair.c.disk.slot[0].alone_term + 1;
    ++pair.c.disk.slot[1].beat;
    EXPECT_TRUE(pair.keeps_serving(5 * s));
}

TEST(LastNode, TheVotesReturnBeforeTheMarkIsWithdrawn) {
    for (bool const third_vote_fails : {false, true}) {
        LastNodePair pair;
        pair.fail_third_vote(third_vote_fails);
        pair.c.power_on(b);
        std::vector<bool> disk_votes;
        pair.time_until([&] {
            if (pair.decision().watched_disk == 0) disk_votes.push_back(pair.decision().stores[2] != 0);
            return pair.decision().old_copies.empty();
        });
        ASSERT_FALSE(disk_votes.empty());
        EXPECT_EQ(disk_votes.front(), !third_vote_fails);
        EXPECT_TRUE(pair.has_all_votes());
        pair.fail_third_vote(false);
        pair.run(15 * s);
        EXPECT_TRUE(pair.has_same_server());
        pair.c.power_cut(a);
        pair.run(10 * s);
        EXPECT_TRUE(pair.serves(b));
    }
}

TEST(LastNode, APeerThatComesAndGoesCostsItNothing) {
    LastNodePair pair;
    for (Ns stays = 10 * ms; stays < 3 * s; stays += 37 * ms) {
        pair.c.power_on(b);
        ASSERT_TRUE(pair.keeps_serving(stays));
        pair.c.power_cut(b);
        ASSERT_TRUE(pair.keeps_serving(3 * s)) << stays / ms << " ms";
    }
}

TEST(LastNode, StaysDownAfterItsPeerWasForced) {
    LastNodePair pair;
    pair.force_beta_while_alpha_is_off();
    pair.cut_links(true);
    pair.c.power_on(a);
    pair.run(20 * s);
    EXPECT_TRUE(pair.nothing_on(a));
}

TEST(LastNode, StopsOnALaterDecision) {
    LastNodePair pair;
    auto forced = std::make_shared<Decision>(pair.decision());
    forced->id = {forced->id.term + 1, 1};
    pair.c.memory.decisions[forced->id] = {.decision = forced, .base = pair.decision().id, .durable = true};
    Slot& slot = pair.c.disk.slot[1];
    pair.c.disk.area[1].fill(forced);
    slot.newest = forced->id;
    slot.alone_term = forced->id.term;
    ++slot.beat;
    pair.run(2 * s);
    EXPECT_TRUE(pair.nothing_on(a));
}

TEST(LastNode, RandomFaultsLoseNoWriteOfADatabase) {
    char const* const seeds = std::getenv("CLUSTERD_SIM_SEEDS");  // NOLINT(concurrency-mt-unsafe)
    for (std::uint64_t index = 0; index < (seeds != nullptr ? std::stoull(seeds) : 24); ++index)
        EXPECT_EQ(run_replicated_seed(first_ride_seed + index, BrokenPromise::none, static_cast<OtherData>(index % 4)), "")
            << index;
}

}  // namespace
}  // namespace clusterd::sim::last_node_tests
