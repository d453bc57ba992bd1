// Pairs whose third vote is a fence device or a gateway, in the simulator. The simulator throws if a group runs on both nodes
// without an excuse, if a copy that lacks a write is promoted, or if a node decides alone before its peer is fenced.
#include "tests/sim/tiebreakers.hpp"

#include "clusterd/core/membership/fence_evidence.hpp"
#include "clusterd/core/membership/reunion.hpp"
#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/companions.hpp"
#include "clusterd/core/model/third_vote.hpp"
#include "tests/hand_built_types.hpp"
#include "tests/sim/replicated.hpp"

#include <gtest/gtest.h>

#include <algorithm>

namespace clusterd::sim {
namespace {

constexpr NodeIndex first_node = NodeIndex::a;
constexpr NodeIndex second_node = NodeIndex::b;
constexpr Ns one_second = 1000 * ms;

// The groups web and mail each have an address, and start on the first node unless a test changes that.
class TiebreakPair : public ::testing::Test {
protected:
    void start(TiebreakerSpec::Kind kind, std::function<void(Spec&)> const& change = {}) {
        auto config = std::make_shared<Config>(*with_tiebreaker(*sample_config(timing_of("default"), nullptr), kind));
        if (change) change(config->spec);
        pair = std::make_unique<Cluster>(sim::Setup{.config = config, .initial_disk = false});
        pair->conditions.fence = {500 * ms, 500 * ms};
        pair->power_on(first_node);
        pair->power_on(second_node);
        run(5 * one_second);
        ASSERT_TRUE(joined());
    }
    void run(Ns duration) const { pair->run_until(pair->now + duration); }
    bool runs(NodeIndex node, char const* resource) const { return pair->active(node, resource); }
    Role role(NodeIndex node) const { return pair->machine(node).resume.role; }
    bool joined() const { return role(first_node) == Role::joined && role(second_node) == Role::joined; }
    std::uint64_t fencings() const { return pair->memory.probes["a lost node was switched off"]; }
    void cut_links(bool broken) const {
        pair->cut(first_node, broken);
        pair->cut(second_node, broken);
    }
    void set_carrier(NodeIndex node, bool present) const {
        for (char const* address : {"web-ip", "mail-ip"}) pair->block(node, address, !present);
    }
    bool warns(NodeIndex node, Cause cause) const {
        auto const warnings = pair->machine(node).node->status(pair->now_at(node)).typed_warnings;
        return std::ranges::find(warnings, cause, &Finding::cause) != warnings.end();
    }
    void switch_off(NodeIndex node) const {
        pair->power_cut(node);
        pair->machine(node).kept_off = true;
    }
    void switch_on(NodeIndex node) const {
        pair->machine(node).kept_off = false;
        pair->power_on(node);
    }
    Outcome order(NodeIndex node, Command command) {
        command.id = "order" + std::to_string(pair->memory.commands.size());
        pair->command(node, command);
        run(2 * one_second);
        return pair->memory.commands.at(command.id).outcome;
    }
    // The first node learns that the second node is leaving and stores that it is the only vote, but the second node does not.
    void lose_the_end_of_a_clean_stop() const {
        pair->leave(second_node);
        while (!has_one_vote(*pair->machine(first_node).stored) && pair->now < 20 * one_second) run(ms / 10);
        cut_links(true);
        pair->kill_worker(second_node, ms);
    }

    std::unique_ptr<Cluster> pair;
};

void mail_on_second_node(Spec& spec) {
    spec.groups[1].preferred = second_node;
}

void mail_shares_data(Spec& spec) {
    spec.groups[1].shares_data = true;
}

class FenceVote : public TiebreakPair {
protected:
    void start(std::function<void(Spec&)> const& change = {}) { TiebreakPair::start(TiebreakerSpec::Kind::fence, change); }
};

TEST_F(FenceVote, TheOwnerWinsALinkCutWithoutAStopAndFencesOnlyOnce) {
    start();
    pair->conditions.nothing_may_stop = true;
    cut_links(true);
    run(120 * one_second);
    EXPECT_EQ(role(first_node), Role::alone);
    EXPECT_EQ(fencings(), 1U);
    EXPECT_TRUE(pair->machine(second_node).powered);
    EXPECT_FALSE(pair->permitted(second_node));
    cut_links(false);
    run(3 * one_second);
    EXPECT_TRUE(joined());
}

TEST_F(FenceVote, TheSecondNodeWinsIfItHasMoreGroups) {
    start([](Spec& spec) { spec.groups[0].preferred = spec.groups[1].preferred = second_node; });
    pair->conditions.fence = {2900 * ms, 2900 * ms};
    pair->conditions.nothing_may_stop = true;
    cut_links(true);
    run(30 * one_second);
    EXPECT_EQ(role(second_node), Role::alone);
}

TEST_F(FenceVote, WithEqualSharesTheFirstNodeWins) {
    start(mail_on_second_node);
    cut_links(true);
    run(30 * one_second);
    EXPECT_TRUE(runs(first_node, "web-ip") && runs(first_node, "mail-ip"));
    EXPECT_EQ(fencings(), 1U);
}

// The leader has stored the end of a move, and the follower has not. One of the two runs has the leader as the new owner.
TEST_F(FenceVote, ALinkCutAtTheEndOfAMoveSwitchesOnlyOneNodeOff) {
    for (NodeIndex const from : {first_node, second_node}) {
        start([from](Spec& spec) {
            spec.groups.pop_back();
            spec.groups[0].preferred = from;
        });
        auto const has_moved = [&](NodeIndex node) { return pair->machine(node).stored->groups.at("web").owner != from; };
        NodeIndex const leader = leader_of(pair->machine(from).stored->id.term);
        pair->command(leader, {.id = "move", .verb = Verb::move, .target = "web"});
        while (!pair->machine(other(leader)).stored->groups.at("web").draining_to && pair->now < 20 * one_second) run(ms / 10);
        while (runs(from, "web-ip") && pair->now < 20 * one_second) run(ms / 100);
        pair->cut(leader, true);
        while (!has_moved(leader) && pair->now < 20 * one_second) run(ms / 10);
        ASSERT_TRUE(has_moved(leader) && !has_moved(other(leader)));
        cut_links(true);
        run(60 * one_second);
        EXPECT_EQ(fencings(), 1U);
        EXPECT_EQ(role(other(leader)), Role::alone);
    }
}

TEST_F(FenceVote, TimeAloneNeverPermitsATakeoverOrADecision) {
    start(mail_on_second_node);
    DecisionId const before = id_of(pair->machine(second_node).stored);
    pair->conditions.fence_fails = 1;
    cut_links(true);
    run(120 * one_second);
    EXPECT_TRUE(runs(first_node, "web-ip") && runs(second_node, "mail-ip"));
    EXPECT_EQ(order(second_node, {.verb = Verb::offline, .target = "mail"}), Outcome::refused);
    EXPECT_EQ(id_of(pair->machine(first_node).stored), before);
    EXPECT_EQ(id_of(pair->machine(second_node).stored), before);
}

TEST_F(FenceVote, TheStandbyTakesOverFromAFrozenOwnerAfterFencingIt) {
    start();
    pair->freeze(first_node, true);
    run(4 * one_second);
    EXPECT_FALSE(runs(second_node, "web-ip"));
    run(3 * one_second);
    EXPECT_TRUE(runs(second_node, "web-ip"));
}

TEST_F(FenceVote, ARestartedWorkerOrACleanStopCostsNoFencing) {
    start();
    pair->upgrade(second_node, 600 * ms);
    run(5 * one_second);
    pair->leave(first_node);
    run(30 * one_second);
    EXPECT_TRUE(runs(second_node, "web-ip"));
    EXPECT_EQ(fencings(), 0U);
}

TEST_F(FenceVote, ANodeThatBootsAloneStartsNothingUntilQuorumIsForced) {
    start();
    switch_off(first_node);
    switch_off(second_node);
    switch_on(first_node);
    run(60 * one_second);
    EXPECT_FALSE(pair->permitted(first_node));
    EXPECT_EQ(fencings(), 0U);
    pair->force(first_node);
    run(2 * one_second);
    EXPECT_TRUE(runs(first_node, "web-ip"));
}

TEST_F(FenceVote, APausedStandbyDoesNotFenceTheOwner) {
    start();
    ASSERT_EQ(order(first_node, {.verb = Verb::pause, .target = "beta"}), Outcome::done);
    pair->freeze(first_node, false);
    run(60 * one_second);
    EXPECT_EQ(fencings(), 0U);
}

// The nodes rejoin and part again while the device is still working, and the peer reboots and rejoins before the answer arrives.
TEST_F(FenceVote, AConfirmationFromBeforeAJoinDoesNotCount) {
    start();
    pair->conditions.fence = {20 * one_second, 20 * one_second};
    cut_links(true);
    run(2 * one_second);
    pair->conditions.fence_fails = 1;
    cut_links(false);
    run(10 * one_second);
    ASSERT_FALSE(pair->machine(second_node).powered);
    pair->power_on(second_node);
    run(5 * one_second);
    ASSERT_TRUE(joined());
    cut_links(true);
    run(10 * one_second);
    EXPECT_EQ(role(first_node), Role::seeking);
}

TEST_F(FenceVote, AFencingDoesNotCountAfterThePeerHasRejoined) {
    start();
    pair->power_cut(second_node);
    run(20 * one_second);
    ASSERT_TRUE(joined());
    pair->conditions.fence_fails = 1;
    cut_links(true);
    run(20 * one_second);
    EXPECT_EQ(role(first_node), Role::seeking);
}

TEST_F(FenceVote, ANodeThatBeganToGiveUpItsVoteFencesNobody) {
    start();
    lose_the_end_of_a_clean_stop();
    run(60 * one_second);
    EXPECT_EQ(role(first_node), Role::alone);
    EXPECT_EQ(fencings(), 0U);
}

TEST_F(FenceVote, ANodeStopsWhenItHearsThatItWasWronglyConfirmedOff) {
    start();
    pair->conditions.fence_fails = 1;
    cut_links(true);
    run(5 * one_second);
    pair->conditions.only_heartbeats = true;
    Machine& owner = pair->machine(first_node);
    owner.runs_until = owner.stale_until = pair->now + 2 * one_second;  // This excuses the overlap that the operator causes.
    owner.woke_by_peer = forever;
    pair->force(second_node);
    run(one_second);
    cut_links(false);
    run(500 * ms);
    EXPECT_EQ(owner.running.at("web-ip").truth, Truth::off);
}

TEST_F(FenceVote, ANodeWithAnEmptyStateDirectoryIsAdmittedAgain) {
    start();
    pair->power_cut(second_node);
    pair->lose_store(second_node);
    pair->power_on(second_node);
    run(30 * one_second);
    EXPECT_TRUE(joined());
}

TEST_F(FenceVote, AnOwnerWithoutCarrierLosesTheRace) {
    start();
    cut_links(true);
    set_carrier(first_node, false);
    run(7 * one_second);
    EXPECT_TRUE(runs(second_node, "web-ip"));
    EXPECT_EQ(fencings(), 1U);
}

TEST_F(FenceVote, AnOwnerThatRecoversDoesNotFenceDuringItsPeersTurn) {
    start();
    cut_links(true);
    set_carrier(first_node, false);
    run(5250 * ms);
    set_carrier(first_node, true);
    run(30 * one_second);
    EXPECT_EQ(role(second_node), Role::alone);
    EXPECT_EQ(fencings(), 1U);
}

TEST_F(FenceVote, TheOwnerWinsIfBothNodesAreUnfit) {
    start([](Spec& spec) {
        spec.groups[0].resources[0].attributes["interface"] = spec.groups[1].resources[1].attributes["interface"] = "eth0";
    });
    cut_links(true);
    for (NodeIndex const node : {first_node, second_node}) pair->network(node, false);
    run(12 * one_second);
    EXPECT_EQ(fencings(), 0U);
    run(30 * one_second);
    EXPECT_EQ(role(first_node), Role::alone);
    EXPECT_EQ(fencings(), 1U);
}

TEST_F(FenceVote, AFaultThatBothNodesHadBeforeDelaysNothing) {
    start();
    for (NodeIndex const node : {first_node, second_node}) pair->network(node, false);
    run(2 * one_second);
    switch_off(second_node);
    run(3 * one_second);
    EXPECT_EQ(role(first_node), Role::alone);
}

// A node of version 0.2.0 always takes the turn of a fit node.
TEST(FencingTurns, AnyTwoAreATimeoutApartAndTheFitNodeGoesFirst) {
    Spec spec = with_tiebreaker(*sample_config(timing_of("default"), nullptr), TiebreakerSpec::Kind::fence)->spec;
    auto const turn = [&](NodeIndex node, int kind) {
        return fencing_turn(spec, node, static_cast<FencingPlace>(kind % 3), kind < 3);
    };
    for (int const seconds : {1, 3, 60}) {
        spec.fences[0].timeout = std::chrono::seconds(seconds);
        for (int kinds = 0; kinds < 36; ++kinds) {
            int const of_a = kinds / 6;
            int const of_b = kinds % 6;
            if (of_a % 3 == of_b % 3) continue;
            Duration const lead = turn(second_node, of_b) - turn(first_node, of_a);
            EXPECT_TRUE(lead > spec.fences[1].timeout || -lead > spec.fences[0].timeout) << of_a << " " << of_b;
            EXPECT_TRUE(of_a / 3 == of_b / 3 || (lead > Duration{0}) == (of_a < 3)) << of_a << " " << of_b;
        }
    }
}

TEST(FenceEvidence, OnlyLaterHeartbeatsOfTheSameProcessContradictADevice) {
    auto const moment = [](int millis) { return Instant{} + std::chrono::milliseconds(millis); };
    auto const verdict = [&](Incarnation heard, int heard_at, int now) {
        return judge_off_report({7, moment(1000)}, {heard, moment(heard_at)}, moment(now), std::chrono::milliseconds(300));
    };
    EXPECT_EQ(verdict(7, 500, 1000), OffVerdict::silent);
    EXPECT_EQ(verdict(7, 1010, 1100), OffVerdict::undecided);
    EXPECT_EQ(verdict(7, 1400, 1450), OffVerdict::contradicted);
    EXPECT_EQ(verdict(8, 1400, 1450), OffVerdict::restarted);
}

using DiskRace = TiebreakPair;

TEST_F(DiskRace, AnOwnerThatLosesItsCarrierWithTheLinksLoses) {
    for (int round = 0; round < 20; ++round) {
        pair = std::make_unique<Cluster>(sim::Setup{.config = sample_config(timing_of("default"), nullptr)});
        for (NodeIndex const node : {first_node, second_node}) pair->power_on(node);
        run(5 * one_second + 7 * ms * round);
        cut_links(true);
        if (round % 2 == 0) set_carrier(first_node, false);
        if (round % 2 == 1) pair->network(first_node, false);
        run(3 * one_second);
        EXPECT_TRUE(runs(second_node, "web-ip")) << round;
    }
}

TEST_F(DiskRace, TheOwnerLosesOnlyIfItAloneHasLostTheRouter) {
    for (int round = 0; round < 30; ++round) {
        pair = std::make_unique<Cluster>(sim::Setup{.config = sample_config(timing_of("default"), nullptr)});
        for (NodeIndex const node : {first_node, second_node}) pair->power_on(node);
        run(5 * one_second + 7 * ms * round);
        pair->observe_reach(first_node, {.node = second_node, .router_is_prompt = true});
        bool const owner_is_cut_off = round % 3 != 1, standby_is_cut_off = round % 3 != 0;
        pair->conditions.nothing_may_stop = standby_is_cut_off;
        cut_links(true);
        if (owner_is_cut_off) pair->router_is_silent(first_node);
        if (standby_is_cut_off) pair->router_is_silent(second_node);
        run(3 * one_second);
        EXPECT_TRUE(runs(standby_is_cut_off ? first_node : second_node, "web-ip")) << round;
    }
}

TEST_F(DiskRace, AnOwnerWithoutItsRouterOutlivesItsStandby) {
    pair = std::make_unique<Cluster>(sim::Setup{.config = sample_config(timing_of("default"), nullptr)});
    for (NodeIndex const node : {first_node, second_node}) pair->power_on(node);
    run(5 * one_second);
    pair->observe_reach(first_node, {.node = second_node, .router_is_prompt = true});
    switch_off(second_node);
    pair->router_is_silent(first_node);
    for (int step = 0; step < 300; ++step) {
        run(10 * ms);
        ASSERT_TRUE(runs(first_node, "web-ip")) << step;
    }
}

class GatewayVote : public TiebreakPair {
protected:
    void start(std::function<void(Spec&)> const& change = {}) { TiebreakPair::start(TiebreakerSpec::Kind::gateway, change); }
    void partition(bool broken) const {
        cut_links(broken);
        pair->conditions.lan_split = broken;
    }
    void drop_frames_from(NodeIndex sender) const {
        pair->cut(sender, true);
        pair->conditions.lan_split = true;
    }
};

TEST_F(GatewayVote, NothingStopsOrMovesInALinkCutWhileTheOwnerAnswers) {
    start(mail_on_second_node);
    pair->conditions.nothing_may_stop = true;
    cut_links(true);
    run(30 * one_second);
    EXPECT_FALSE(runs(second_node, "web-ip") || runs(first_node, "mail-ip"));
    cut_links(false);
    run(3 * one_second);
    EXPECT_TRUE(joined());
}

TEST_F(GatewayVote, AnOwnerGivesWayToADeafStandbyAndKeepsItsData) {
    start([](Spec& spec) { spec.groups[1].resources[0].traits.shares_data = true; });
    drop_frames_from(first_node);
    run(4 * one_second);
    pair->conditions.nothing_may_stop = true;
    run(20 * one_second);
    EXPECT_FALSE(pair->memory.partitioned);
    EXPECT_TRUE(runs(second_node, "web-ip") && runs(first_node, "mail-ip"));
    partition(false);
    run(5 * one_second);
    EXPECT_TRUE(joined() && runs(second_node, "web-ip"));
}

TEST_F(GatewayVote, NothingMovesToADeafStandbyThatWouldNotTakeOver) {
    for (bool const probes_pass : {true, false}) {
        start();
        ASSERT_TRUE(probes_pass || order(first_node, {.verb = Verb::pause, .target = "beta"}) == Outcome::done);
        pair->conditions.nothing_may_stop = true;
        pair->cut(first_node, true);
        pair->conditions.lan_split = !probes_pass;
        run(20 * one_second);
        EXPECT_TRUE(runs(first_node, "web-ip"));
    }
}

TEST_F(GatewayVote, AStandbyThatHearsAnOccasionalHeartbeatTakesNothing) {
    start();
    drop_frames_from(first_node);
    pair->cut(second_node, true);
    for (int heartbeat = 0; heartbeat < 10; ++heartbeat) {
        run(700 * ms);
        EXPECT_FALSE(runs(second_node, "web-ip"));
        pair->cut(first_node, false);
        run(60 * ms);
        pair->cut(first_node, true);
    }
}

TEST_F(GatewayVote, ARebootDuringAOneWayCutLeavesOneOwner) {
    for (NodeIndex const rebooted : {first_node, second_node}) {
        start();
        drop_frames_from(first_node);
        run(5 * one_second);
        switch_off(rebooted);
        run(5 * one_second);
        EXPECT_TRUE(runs(other(rebooted), "web-ip"));
        switch_on(rebooted);
        run(200 * ms);
        pair->memory.partitioned = false;  // Nothing was heard before the first heartbeat.
        run(10 * one_second);
        EXPECT_TRUE(runs(second_node, "web-ip") && !runs(first_node, "web-ip"));
    }
}

TEST_F(GatewayVote, ARebootedStandbyTakesNothingFromADeafOwner) {
    start();
    drop_frames_from(second_node);
    switch_off(second_node);
    run(5 * one_second);
    switch_on(second_node);
    run(30 * one_second);
    EXPECT_TRUE(runs(first_node, "web-ip"));
    DecisionPtr const decision = pair->machine(second_node).node->decision();
    ASSERT_TRUE(decision);
    EXPECT_EQ(decision->groups.at("web").owner, first_node);
    run(10 * one_second);
    EXPECT_EQ(pair->machine(second_node).node->decision()->id, decision->id) << "the group is taken and given back";
}

TEST_F(GatewayVote, AnOwnerGivesADeafStandbyAGroupThatHasNoBitAmongTheClaims) {
    start([](Spec& spec) {
        GroupSpec filler = spec.groups[0];
        filler.resources.resize(1);
        for (int number = 0; number < 64; ++number) {
            filler.name = "filler-" + std::to_string(number);
            filler.resources[0].name = filler.resources[0].attributes["address"] = filler.name + "-ip";
            spec.groups.insert(spec.groups.begin(), filler);
        }
    });
    for (GroupSpec const& group : pair->spec().groups)
        if (group.name.starts_with("filler-")) pair->command(first_node, {group.name, Verb::offline, group.name});
    run(10 * one_second);
    pair->conditions.stop_stalls[at(first_node)].insert("web-server");  // An orderly stop would come too late.
    drop_frames_from(first_node);
    for (int step = 0; step < 1000 && joined(); ++step) run(ms);
    pair->memory.partitioned = true;  // Without a claim, the owner learns of the takeover only afterwards.
    for (int look = 0; look < 5; ++look) {
        run(2 * one_second);
        EXPECT_TRUE(runs(second_node, "web-ip") && !runs(first_node, "web-ip"));
    }
}

TEST_F(GatewayVote, AJoinedNodeReportsAGatewayThatAnswersOnlySomeProbes) {
    start();
    for (double const loss : {0.01, 0.7, 0.0}) {
        pair->conditions.gateway_loss = loss;
        run(10 * one_second);
        EXPECT_EQ(warns(first_node, Cause::gateway_unsteady), loss > 0.5);
    }
}

TEST_F(GatewayVote, AJoinedPairNeedsNoGateway) {
    start();
    pair->conditions.nothing_may_stop = true;
    pair->conditions.gateway_down = true;
    run(30 * one_second);
    EXPECT_TRUE(joined());
}

TEST_F(GatewayVote, OnlyGroupsWithAnAddressAndWithoutDataFailOver) {
    start(mail_shares_data);
    switch_off(first_node);
    run(2 * one_second);
    EXPECT_TRUE(runs(second_node, "web-ip"));
    run(60 * one_second);
    EXPECT_FALSE(runs(second_node, "mail-server"));
    pair->force(second_node);
    run(2 * one_second);
    EXPECT_TRUE(runs(second_node, "mail-server"));
}

TEST_F(GatewayVote, AGroupWithoutAnAddressDoesNotFailOver) {
    start([](Spec& spec) { spec.groups[1].resources.pop_back(); });
    switch_off(first_node);
    run(30 * one_second);
    EXPECT_FALSE(runs(second_node, "mail-server"));
}

TEST_F(GatewayVote, AnOwnerThatLosesTheGatewayStopsBeforeTheTakeoverAndDoesNotRestart) {
    start();
    cut_links(true);
    run(10 * one_second);
    pair->conditions.cable_cut[at(first_node)] = true;
    run(3 * one_second);
    EXPECT_TRUE(runs(second_node, "web-ip"));
    pair->conditions.cable_cut[at(first_node)] = false;
    run(30 * one_second);
    EXPECT_FALSE(pair->permitted(first_node));
    cut_links(false);
    pair->conditions.nothing_may_stop = true;
    run(5 * one_second);
    EXPECT_TRUE(joined() && runs(second_node, "web-ip"));
}

// The standby is cut off for almost a permit, and the owner is cut off from the moment when the standby is back.
TEST_F(GatewayVote, SilenceCountsOnlyWhileTheStandbyReachesTheGateway) {
    start();
    cut_links(true);
    run(10 * one_second);
    pair->conditions.cable_cut = {false, true};
    run(550 * ms);
    pair->conditions.cable_cut = {true, false};
    run(5 * one_second);
    EXPECT_TRUE(runs(second_node, "web-ip"));
}

TEST_F(GatewayVote, OneOwnerRemainsThreeHeartbeatsAfterAPartition) {
    start();
    partition(true);
    run(10 * one_second);
    ASSERT_TRUE(runs(first_node, "web-ip") && runs(second_node, "web-ip"));
    pair->conditions.only_heartbeats = true;
    partition(false);
    run(150 * ms);
    EXPECT_TRUE(runs(first_node, "web-ip"));
    EXPECT_FALSE(runs(second_node, "web-ip"));
    pair->conditions.only_heartbeats = false;
    run(ms * 100);
    pair->conditions.nothing_may_stop = true;
    run(10 * one_second);
    EXPECT_TRUE(joined() && runs(first_node, "web-ip"));
}

TEST_F(GatewayVote, ANodeThatIsStillKillingItsGroupsDoesNotDisplaceTheNewOwner) {
    start();
    pair->conditions.emergency = {200 * ms, 200 * ms};
    pair->freeze(first_node, true);
    run(5 * one_second);
    ASSERT_TRUE(runs(second_node, "web-ip"));
    pair->machine(first_node).guard_frozen = false;  // The worker runs first, and has to wait for the emergency stop.
    pair->thaw(first_node);
    for (int step = 0; step < 300; ++step) {
        run(10 * ms);
        ASSERT_TRUE(runs(second_node, "web-ip")) << "after " << 10 * step << " ms";
    }
    EXPECT_TRUE(joined());
}

TEST_F(GatewayVote, ANodeThatBootsAloneStartsOnlyIfItOwnsNoData) {
    start(mail_shares_data);
    switch_off(first_node);
    switch_off(second_node);
    switch_on(first_node);
    run(30 * one_second);
    EXPECT_FALSE(pair->permitted(first_node));
    switch_off(first_node);
    switch_on(second_node);
    run(5 * one_second);
    EXPECT_TRUE(runs(second_node, "web-ip"));
}

TEST_F(GatewayVote, ApartANodeChangesOnlyItsOwnGroupsAndTheChangesSurvive) {
    start([](Spec& spec) {
        mail_on_second_node(spec);
        spec.groups[0].shares_data = spec.groups[1].shares_data = true;
    });
    cut_links(true);
    run(5 * one_second);
    EXPECT_EQ(order(first_node, {.verb = Verb::offline, .target = "mail"}), Outcome::refused);
    auto changed = std::make_shared<Config>(*pair->setup.config);
    changed->hash[0] = 2;
    changed->spec.groups[0].priority = 1;
    EXPECT_EQ(order(first_node, {.verb = Verb::apply, .config = changed}), Outcome::refused);
    EXPECT_EQ(order(first_node, {.verb = Verb::offline, .target = "web"}), Outcome::done);
    EXPECT_EQ(order(second_node, {.verb = Verb::offline, .target = "mail"}), Outcome::done);
    cut_links(false);
    run(5 * one_second);
    ASSERT_TRUE(joined());
    EXPECT_FALSE(runs(first_node, "web-ip") || runs(second_node, "mail-ip"));
}

TEST_F(GatewayVote, OrdersThatOnlyOneNodeHasSurviveTheReunion) {
    start(mail_shares_data);
    Decision newer = *pair->machine(first_node).stored;
    Decision older = newer;
    newer.id.term += 2;
    newer.unconfirmed.until_wall_ms = 1;
    older.groups.at("web").owner = second_node;
    older.groups.at("web").wanted_online = false;
    older.groups.at("mail").wanted_online = false;
    auto const reunited = [&] {
        return reunite({.stored = {std::make_shared<Decision>(newer), std::make_shared<Decision>(older)}});
    };
    EXPECT_FALSE(reunited()->groups.at("web").wanted_online);
    EXPECT_EQ(reunited()->unconfirmed.until_wall_ms, 0);
    EXPECT_TRUE(reunited()->groups.at("mail").wanted_online) << "only the owner decides about its group";
    older.id.term += 1'000'001;
    EXPECT_FALSE(reunited()->groups.at("mail").wanted_online) << "a forced node decides about all groups";
}

// The first node has stored the decision that changes the configuration, and the second node has only the one before.
TEST_F(GatewayVote, ANodeInTheMiddleOfAConfigurationChangeDecidesNothing) {
    start(mail_on_second_node);
    auto changed = std::make_shared<Config>(*pair->setup.config);
    changed->hash[0] = 2;
    changed->spec.groups[0].resources.pop_back();
    pair->command(first_node, {.id = "change", .verb = Verb::apply, .config = changed});
    while (pair->machine(first_node).stored->config->hash != changed->hash && pair->now < 20 * one_second) run(ms / 10);
    pair->power_cut(second_node);
    ASSERT_FALSE(pair->machine(second_node).stored->making_way.empty());
    cut_links(true);
    pair->power_on(second_node);
    pair->power_cut(first_node);
    run(20 * one_second);
    EXPECT_EQ(role(second_node), Role::seeking);
}

// The primary is on either node, so that in one of the two runs the decision without the mark is the newer one.
TEST(GatewayVoteWithData, AMarkMadeApartSurvivesTheReunion) {
    for (NodeIndex const primary : {first_node, second_node}) {
        auto config = std::make_shared<Config>(*with_tiebreaker(*replicated_config({}, false), TiebreakerSpec::Kind::gateway));
        config->spec.groups[0].preferred = primary;
        ReplicatedPair pair(config);
        pair.start();
        ASSERT_TRUE(pair.run_until([&] { return pair.is_in_sync() && pair.is_primary(primary); }));
        for (NodeIndex const node : {first_node, second_node}) pair.cluster.cut(node, true);
        ASSERT_TRUE(pair.run_until([&] { return !pair.is_current(other(primary), primary); }));
        pair.run(5 * one_second);
        ASSERT_TRUE(pair.is_current(other(primary), other(primary)));
        DecisionPtr const combined = reunite({.stored = {pair.cluster.machines[0].stored, pair.cluster.machines[1].stored}});
        EXPECT_FALSE(combined->copies.at("store").is_current(other(primary)));
        for (NodeIndex const node : {first_node, second_node}) pair.cluster.cut(node, false);
        pair.run(5 * one_second);
        EXPECT_TRUE(pair.run_until([&] { return pair.is_in_sync() && pair.is_primary(primary); }));
    }
}

TEST(CompanionWithData, TheAnchorGoesToTheOnlyCurrentCopy) {
    auto config = std::make_shared<Config>(*replicated_config({}, false, true));
    config->spec.groups[1].follows_replica.clear();
    config->spec.groups[1].preferred = first_node;
    config->spec.groups[0].preferred.reset();
    config->spec.groups[0].with = "reader";
    link_companions(config->spec);
    ReplicatedPair pair(config);
    pair.start();
    ASSERT_TRUE(pair.run_until([&] { return pair.is_in_sync() && pair.is_primary(first_node); }));
    pair.cluster.power_cut(second_node);
    ASSERT_TRUE(pair.run_until([&] { return !pair.is_current(second_node, first_node); }));
    pair.run(one_second);
    pair.cluster.power_cut(first_node);
    pair.cluster.power_on(second_node);
    ASSERT_TRUE(pair.run_until([&] { return pair.cluster.active(second_node, "read-ip"); }));
    pair.cluster.power_on(first_node);
    EXPECT_TRUE(pair.run_until([&] { return pair.is_in_sync() && pair.cluster.active(first_node, "read-ip"); }));
}

TEST(FenceVoteWithData, ThePrimaryMarksTheReplicaOnlyAfterTheFencing) {
    ReplicatedPair pair(with_tiebreaker(*replicated_config({}, false), TiebreakerSpec::Kind::fence));
    pair.start();
    ASSERT_TRUE(pair.run_until([&] { return pair.is_in_sync(); }));
    pair.cluster.conditions.fence_fails = 1;
    pair.cluster.power_cut(second_node);
    pair.run(30 * one_second);
    EXPECT_TRUE(pair.is_primary(first_node));
    EXPECT_TRUE(pair.is_current(second_node, first_node));
    pair.cluster.conditions.fence_fails = 0;
    EXPECT_TRUE(pair.run_until([&] { return !pair.is_current(second_node, first_node); }));
}

}  // namespace
}  // namespace clusterd::sim
