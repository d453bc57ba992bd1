// The small classes that hold a node's state, and the reason codes that a node reports.
#include "clusterd/core/membership/peer_view.hpp"
#include "clusterd/core/membership/term_ledger.hpp"
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/node/network_states.hpp"
#include "clusterd/core/node/peer_store_check.hpp"
#include "clusterd/core/node/sync_health.hpp"
#include "tests/unit/core/pair.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::node_parts {
namespace {

Now at_second(int second) {
    return {Instant{} + std::chrono::seconds(second)};
}

std::vector<ReasonCode> recorded_codes(Effects const& effects) {
    std::vector<ReasonCode> codes;
    for (Effect const& each : effects)
        if (auto const* record = std::get_if<effect::RecordEvent>(&each)) codes.push_back(record->code);
    return codes;
}

TEST(TermLedger, AClaimIsChosenAgainOnlyUntilItIsPublished) {
    TermLedger terms({4, 4, 0});
    terms.choose_claim(NodeIndex::a);
    EXPECT_EQ(terms.claim(), 5U);
    terms.see(6);
    terms.choose_claim(NodeIndex::a);
    EXPECT_EQ(terms.claim(), 7U);
    terms.publish_claim();
    terms.see(8);
    terms.choose_claim(NodeIndex::a);
    EXPECT_EQ(terms.claim(), 7U);
    EXPECT_EQ(terms.broken_invariant(), nullptr);
}

TEST(TermLedger, JoiningATermThatWasNeverStoredBreaksAnInvariant) {
    TermLedger terms({4, 4, 0});
    terms.enter_joined(6);
    EXPECT_THAT(terms.broken_invariant(), testing::HasSubstr("was_in_ <= wanted_.highest"));
}

TEST(PeerView, AnOvertakenHeartbeatIsASignOfLifeButIsNotKept) {
    PeerView peer;
    peer.meet(7);
    Heartbeat heartbeat;
    heartbeat.incarnation = 7;
    heartbeat.sent = at_second(20).mono;
    EXPECT_TRUE(peer.receive(at_second(1), heartbeat));
    heartbeat.sent = at_second(19).mono;
    EXPECT_FALSE(peer.receive(at_second(2), heartbeat));
    EXPECT_EQ(peer.last().sent, at_second(20).mono);
    EXPECT_EQ(peer.heard_at(), at_second(2).mono);
}

TEST(SyncHealth, AfterThreeBriefSessionsOnlyANewAcknowledgementCounts) {
    SyncHealth channel(at_second(0));
    SyncMessage const receipt = sync::DecisionStored{1, {1, 1}};
    for (int second = 0; second < 3; ++second) {
        channel.connect(at_second(second));
        EXPECT_TRUE(channel.works());
        channel.note_message(at_second(second), receipt);
        channel.disconnect(at_second(second + 1), Timing{});
    }
    channel.connect(at_second(3));
    channel.note_message(at_second(3), receipt);
    EXPECT_FALSE(channel.works());
    channel.note_message(at_second(3), sync::DecisionStored{1, {1, 2}});
    EXPECT_TRUE(channel.works());
}

TEST(NetworkStates, AnUncheckedNetworkIsNeitherUpNorDown) {
    NetworkStates networks;
    networks.reset(3);
    EXPECT_FALSE(networks.update(0, true));
    EXPECT_TRUE(networks.update(1, false));
    EXPECT_FALSE(networks.update(1, false));
    EXPECT_EQ(networks.mask_of(NetworkStates::State::up), 0b001U);
    EXPECT_EQ(networks.mask_of(NetworkStates::State::down), 0b010U);
    EXPECT_TRUE(networks.update(1, true));
}

TEST(PeerStoreCheck, AnAnswerCountsAfterAPauseAndThenExpires) {
    Duration const timeout = std::chrono::seconds(5);
    PeerStoreCheck check;
    Effects out;
    EXPECT_FALSE(check.confirms(at_second(0), timeout, out));
    EXPECT_TRUE(out.empty());
    EXPECT_FALSE(check.confirms(at_second(5), timeout, out));
    EXPECT_EQ(out.size(), 1U);
    check.note_answer(at_second(5));
    EXPECT_FALSE(check.confirms(at_second(5), timeout, out));
    EXPECT_TRUE(check.confirms(at_second(6), timeout, out));
    EXPECT_FALSE(check.confirms(at_second(10), timeout, out));
    EXPECT_EQ(out.size(), 2U);
}

TEST(NodeReasons, EventsCarryTheirCodes) {
    StartState start;
    start.incarnation = 1;
    start.seed = sim::config();
    Node node(start, at_second(1));
    EXPECT_THAT(recorded_codes(node.step(at_second(1), event::Tick{})), testing::ElementsAre(ReasonCode::daemon_started));
    EXPECT_THAT(recorded_codes(node.step(at_second(2), event::LeaveRequested{})), testing::Contains(ReasonCode::node_is_stopping));
}

TEST(NodeReasons, AFollowerRefusesAForwardedCommandWithACode) {
    StartState start;
    start.incarnation = 1;
    start.seed = sim::config();
    Node node(start, at_second(1));
    Effects const out = node.step(at_second(1), event::SyncReceived{sync::CommandForward{{"1", Verb::move, "web"}}});
    std::vector<ReasonCode> codes;
    for (Effect const& each : out) {
        auto const* const sent = std::get_if<effect::SendSync>(&each);
        if (auto const* answer = sent ? std::get_if<sync::CommandAnswer>(&sent->message) : nullptr) codes.push_back(answer->code);
    }
    EXPECT_THAT(codes, testing::ElementsAre(ReasonCode::leader_changed));
}

}  // namespace
}  // namespace clusterd::node_parts
