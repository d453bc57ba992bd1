// Changes of the timing, the links and the third vote between two simulated nodes. The simulator checks the invariants throughout.
#include "clusterd/core/model/change.hpp"
#include "tests/unit/core/applying.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::sim {
namespace {

using ::testing::HasSubstr;

ConfigPtr timed(ConfigPtr const& from, std::uint8_t number, char const* profile) {
    return changed(from, number, [profile](Spec& spec) { spec.timing = timing_of(profile); });
}

ConfigPtr without_disk(ConfigPtr const& from, std::uint8_t number) {
    return changed(from, number, [](Spec& spec) { spec.quorum_disk.reset(); });
}

struct LivePair : Applying {
    explicit LivePair(ConfigPtr with = config()) : Applying(std::move(with)) { run(10 * s); }

    void forbid_stops() {
        c.conditions.nothing_may_stop = true;
        c.conditions.only_fault = "a live change";
    }
    Transition const& transition(NodeIndex node) { return c.machine(node).stored->transition; }
    StoreId listed_disk(NodeIndex node) { return c.machine(node).stored->stores[2]; }
    bool uses(NodeIndex node, char const* profile) { return c.machine(node).node->timing() == timing_of(profile); }
    bool ends_soon() {
        return run_until([this] { return !transition(a).in_progress() && !transition(b).in_progress(); });
    }
    bool run_until(std::function<bool()> const& done) {
        for (Ns const limit = c.now + 60 * s; c.now < limit && !done();) run(ms / 2);
        return done();
    }
    void cut_links(bool cut) {
        c.cut(a, cut);
        c.cut(b, cut);
    }
    // The shell's part. Only the leader's facts matter.
    void tell(event::ChangeFacts const& facts) {
        c.freeze(leader(), false);
        c.machine(leader()).backlog.emplace_back(facts);
        c.thaw(leader());
    }
};

TEST(LiveTiming, ChangesBetweenAllProfilesWithoutLeavingTheTerm) {
    LivePair pair;
    pair.forbid_stops();
    Term const term = pair.c.machine(a).resume.joined_term;
    std::uint8_t number = 0;
    for (char const* profile : {"wan", "fast", "default", "fast", "wan", "default"}) {
        EXPECT_EQ(pair.apply(number % 2 == 0 ? a : b, timed(pair.first(), number + 1, profile), 2 * s), Outcome::done) << profile;
        ++number;
        EXPECT_TRUE(pair.ends_soon()) << profile;
        EXPECT_TRUE(pair.uses(a, profile) && pair.uses(b, profile)) << profile;
    }
    EXPECT_EQ(pair.c.machine(a).resume.joined_term, term);
    EXPECT_EQ(pair.c.machine(a).resume.role, Role::joined);
}

// Plays the change once for each decision that either node stores, and injects the fault just after that decision.
void at_every_step(ConfigPtr const& from, ConfigPtr const& to, std::function<void(LivePair&)> const& fault) {
    for (NodeIndex const watched : {a, b}) {
        for (std::uint64_t steps = 1;; ++steps) {
            LivePair pair(from);
            std::uint64_t const first = pair.c.machine(watched).stored->id.index;
            pair.apply(a, to, 0);
            auto const reached = [&] { return pair.c.machine(watched).stored->id.index >= first + steps; };
            ASSERT_TRUE(pair.run_until(reached));
            bool const is_last = !pair.transition(watched).in_progress();
            fault(pair);
            if (is_last) break;
        }
    }
}

void expect_recovery(LivePair& pair) {
    pair.run(20 * s);
    EXPECT_TRUE(pair.ends_soon());
    EXPECT_EQ(pair.counts(a), pair.counts(b));
    EXPECT_EQ(pair.c.machine(a).node->timing(), pair.c.machine(a).node->spec().timing);
    EXPECT_EQ(pair.c.machine(b).node->timing(), pair.c.machine(b).node->spec().timing);
    EXPECT_TRUE(pair.web_on(a) || pair.web_on(b));
}

// The gate of the frozen owner stays open for as long as its permit lasts, so a takeover that is too early makes two owners.
void freeze_owner_until_takeover(LivePair& pair) {
    pair.c.freeze(a, true);
    EXPECT_TRUE(pair.run_until([&] { return pair.web_on(b); }));
    pair.c.thaw(a);
    expect_recovery(pair);
}

TEST(LiveTiming, TheOwnerMayFreezeAtEveryStep) {
    at_every_step(config(), timed(config(), 1, "wan"), freeze_owner_until_takeover);
    at_every_step(timed(config(), 1, "wan"), config(), freeze_owner_until_takeover);
}

TEST(LiveTiming, ARestartedNodeWaitsForTheLongerPermitAtEveryStep) {
    at_every_step(timed(config(), 1, "wan"), config(), [](LivePair& pair) {
        pair.c.power_cut(b);
        pair.c.power_on(b);
        freeze_owner_until_takeover(pair);
    });
}

TEST(LiveTiming, ThePermitGrowsOnlyWhenThePeerHasStoredTheLongerWait) {
    LivePair pair;
    pair.c.conditions.store[at(b)].failing = true;
    pair.apply(a, timed(pair.first(), 1, "wan"), 2 * s);
    EXPECT_EQ(pair.c.machine(a).node->timing().permit, timing_of("default").permit);
    pair.c.conditions.store[at(b)].failing = false;
    pair.run(ms);
    freeze_owner_until_takeover(pair);
}

TEST(LiveTiming, AFollowerThatIsOneStepBehindWaitsForTheNewPermit) {
    LivePair pair;
    ASSERT_EQ(pair.leader(), a);
    pair.apply(a, timed(pair.first(), 1, "wan"), 0);
    ASSERT_TRUE(pair.run_until([&] { return pair.transition(b).in_progress(); }));
    pair.c.conditions.store[at(b)].failing = true;
    ASSERT_TRUE(pair.run_until([&] { return pair.c.machine(a).permit_end - pair.c.clock(a) > std::chrono::seconds(10); }));
    pair.c.freeze(a, true);
    pair.cut_links(true);
    pair.run(s / 3);
    pair.c.conditions.store[at(b)].failing = false;
    EXPECT_TRUE(pair.run_until([&] { return pair.web_on(b); }));
    EXPECT_EQ(pair.c.machine(b).node->timing().permit, timing_of("default").permit);
}

TEST(LiveTiming, ANodeThatIsAloneNeitherBeginsNorFinishesAChange) {
    LivePair pair(timed(config(), 1, "wan"));
    EXPECT_EQ(pair.apply(a, config(), s), Outcome::done);
    pair.c.power_cut(b);
    pair.run(40 * s);
    EXPECT_EQ(pair.transition(a).wait, timing_of("wan").permit);
    EXPECT_THAT(pair.warnings(a), HasSubstr("a takeover waits for 15000 ms"));
    EXPECT_EQ(pair.apply(a, timed(config(), 2, "fast")), Outcome::refused);
    EXPECT_EQ(pair.transition(a).heartbeat, timing_of("default").heartbeat);
    pair.c.power_on(b);
    expect_recovery(pair);
}

TEST(LiveTiming, ANodeWithAnEmptyStoreGivesUpTheLongPermitOfItsFile) {
    LivePair pair(timed(config(), 1, "wan"));
    EXPECT_EQ(pair.apply(a, config(), 20 * s), Outcome::done);
    pair.c.power_cut(b);
    pair.c.lose_store(b);
    pair.run(5 * s);
    pair.c.power_on(b);
    ASSERT_TRUE(pair.run_until([&] { return pair.c.machine(b).stored && pair.uses(b, "default"); }));
    EXPECT_LE(pair.c.machine(b).permit_end - pair.c.clock(b), timing_of("default").permit);
}

// Beta is switched off and gets back a decision from before the changes. Alpha continues alone, and so writes to the quorum disk.
void apply_and_forget_on_beta(LivePair& pair, std::vector<ConfigPtr> const& changes) {
    DecisionPtr const outdated = pair.c.machine(b).stored;
    for (ConfigPtr const& next : changes) {
        ASSERT_EQ(pair.apply(a, next), Outcome::done);
        ASSERT_TRUE(pair.ends_soon());
    }
    pair.c.power_cut(b);
    pair.run(40 * s);
    pair.c.machine(b).stored = outdated;
}

TEST(LiveTiming, ANodeWithAnOldStoreWaitsForThePermitThatTheDiskNames) {
    LivePair pair;
    apply_and_forget_on_beta(pair, {timed(pair.first(), 1, "wan")});
    pair.c.power_cut(a);
    Ns const lost = pair.c.now;
    pair.c.power_on(b);
    ASSERT_TRUE(pair.run_until([&] { return pair.web_on(b); }));
    EXPECT_GE(Duration{pair.c.now - lost}, timing_of("wan").permit);
}

TEST(LiveTiming, ANodeWithAnOldStoreDoesNotReturnToItsLongPermit) {
    LivePair pair(timed(config(), 1, "wan"));
    ConfigPtr const other_access = changed(config(), 2, [](Spec& spec) { spec.witness.ca_file = "/etc/clusterd/ca.pem"; });
    apply_and_forget_on_beta(pair, {config(), other_access});
    pair.c.power_cut(a);
    pair.c.power_on(b);
    ASSERT_TRUE(pair.run_until([&] { return pair.web_on(b); }));
    EXPECT_EQ(pair.counts(b), other_access->hash);
    EXPECT_TRUE(pair.uses(b, "default"));
}

TEST(LiveTiming, IsRefusedIfHeartbeatsAreTooSlowForIt) {
    LivePair pair(timed(config(), 1, "wan"));
    pair.forbid_stops();
    pair.c.conditions.delay = {200 * ms, 200 * ms};
    pair.run(3 * s);
    EXPECT_EQ(pair.apply(a, timed(config(), 2, "fast"), 10 * s), Outcome::refused);
    EXPECT_TRUE(pair.ends_soon());
    EXPECT_TRUE(pair.uses(a, "wan"));
}

TEST(LiveChange, IsRefusedBeforeThePeersFactsAndForAShortPermitWithoutGate) {
    LivePair pair;
    pair.tell({.has_peers_facts = false});
    EXPECT_EQ(pair.apply(b, timed(pair.first(), 1, "wan")), Outcome::refused);
    EXPECT_EQ(pair.apply(b, without_disk(pair.first(), 2)), Outcome::refused);
    EXPECT_FALSE(pair.transition(a).in_progress());
    pair.tell({.lacks_gate = {false, true}});
    EXPECT_EQ(pair.apply(a, timed(pair.first(), 3, "fast")), Outcome::refused);
    EXPECT_EQ(pair.apply(a, timed(pair.first(), 4, "wan")), Outcome::done);
}

TEST(LiveChange, IsRolledBackTogetherWithTheResourcesThatItAdded) {
    LivePair pair;
    Command command{"", Verb::apply};
    command.confirm_ms = 3000;
    command.config = changed(without_disk(timed(pair.first(), 1, "wan"), 1), 1,
                             [](Spec& spec) { spec.groups.push_back(policy::group("more", {policy::resource("more-one")})); });
    EXPECT_EQ(pair.order(a, command, 2 * s), Outcome::done);
    EXPECT_EQ(pair.listed_disk(a), 0U);
    expect_recovery(pair);
    EXPECT_EQ(pair.counts(a), pair.first()->hash);
    EXPECT_EQ(pair.listed_disk(b), pair.c.disk.id);
}

TEST(LiveLinks, ChangeOnlyIfANewLinkWorksAndTheOldOnesStayUntilThen) {
    LivePair pair;
    ConfigPtr const next = changed(pair.first(), 1, [](Spec& spec) { spec.nodes[1].links[0].address = "192.0.2.22"; });
    pair.tell({.working_links = links_of(pair.first()->spec)});
    EXPECT_EQ(pair.apply(b, next, 10 * s), Outcome::refused);
    EXPECT_FALSE(pair.transition(b).in_progress());
    pair.tell({.working_links = links_of(next->spec)});
    EXPECT_EQ(pair.apply(b, next, s), Outcome::done);
    pair.tell({});
    pair.run(10 * s);
    EXPECT_EQ(pair.transition(b).other_links, links_of(pair.first()->spec));
    pair.tell({.working_links = links_of(next->spec)});
    EXPECT_TRUE(pair.ends_soon());
}

TEST(LiveLinks, AReplicatedResourceIsRestartedOnlyIfItsOwnLinkChanges) {
    Spec before = config()->spec;
    for (NodeSpec& node : before.nodes) node.links.push_back({node.links[0].address + "0", 7780});
    ResourceSpec& database = policy::spec_of(before, "web-data");
    database.traits.replicated = true;
    database.attributes["link"] = "2";
    Spec after = before;
    after.nodes[0].links[0].address = "192.0.2.7";
    EXPECT_TRUE(compare(before, after).replaced.empty());
    after.nodes[1].links[1].address = "192.0.2.8";
    EXPECT_THAT(compare(before, after).replaced, ::testing::ElementsAre("web-data"));
}

TEST(LiveVote, IsRemovedAndAddedWithoutStoppingAnything) {
    LivePair pair;
    pair.forbid_stops();
    EXPECT_EQ(pair.apply(b, without_disk(pair.first(), 1)), Outcome::done);
    EXPECT_EQ(pair.listed_disk(a), 0U);
    EXPECT_EQ(pair.apply(b, pair.first()), Outcome::done);
    EXPECT_EQ(pair.listed_disk(a), pair.c.disk.id);
    pair.c.conditions.nothing_may_stop = false;
    pair.c.power_cut(a);
    pair.run(5 * s);
    EXPECT_TRUE(pair.web_on(b));
}

TEST(LiveVote, TheNodesMayLoseEachOtherAndRestartAtEveryStep) {
    auto const split = [](LivePair& pair) {
        pair.cut_links(true);
        pair.c.power_cut(b);
        pair.c.power_on(b);
        pair.run(10 * s);
        pair.cut_links(false);
        expect_recovery(pair);
        EXPECT_EQ(pair.listed_disk(a) != 0, pair.c.machine(a).node->spec().quorum_disk.has_value());
    };
    at_every_step(config(), without_disk(config(), 1), split);
    at_every_step(without_disk(config(), 1), config(), split);
}

// What a node could use to continue without its peer, by what it has stored.
std::string usable_vote(LivePair& pair, NodeIndex node) {
    Decision const& stored = *pair.c.machine(node).stored;
    TiebreakerSpec const tiebreaker = tiebreaker_in_force(&stored, pair.first()->spec);
    return (stored.stores[2] != 0 ? "disk" : "") + tiebreaker.gateway;
}

TEST(LiveVote, BothNodesAreWithoutAVoteBetweenTheOldAndTheNewOne) {
    LivePair pair;
    std::uint8_t number = 0;
    for (std::string const next : {"192.0.2.253", "192.0.2.254", "disk"}) {
        std::string const previous = usable_vote(pair, a);
        ConfigPtr const wanted = changed(pair.first(), ++number, [&](Spec& spec) {
            if (next == "disk") return;
            spec.quorum_disk.reset();
            spec.tiebreaker = {TiebreakerSpec::Kind::gateway, next};
        });
        pair.apply(a, wanted, 0);
        EXPECT_TRUE(pair.run_until([&] { return pair.c.machine(pair.leader()).stored->config == wanted; }));
        EXPECT_EQ(usable_vote(pair, a) + usable_vote(pair, b), "") << previous << " -> " << next;
        pair.run(3 * s);
        EXPECT_EQ(usable_vote(pair, a), next);
        EXPECT_EQ(usable_vote(pair, b), next);
    }
}

TEST(LiveVote, StaysSuspendedOnANodeThatContinuesWithoutItsPeer) {
    LivePair pair;
    pair.apply(a, without_disk(pair.first(), 1), 0);
    ASSERT_TRUE(pair.run_until([&] { return pair.transition(a).vote_suspended; }));
    pair.c.power_cut(b);
    pair.run(10 * s);
    EXPECT_TRUE(pair.web_on(a));
    EXPECT_EQ(pair.listed_disk(a), pair.c.disk.id);
    EXPECT_THAT(pair.warnings(a), HasSubstr("A change of the third vote was interrupted"));
}

}  // namespace
}  // namespace clusterd::sim
