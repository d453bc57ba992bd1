// Sync messages with their configurations, over a real channel.
#include "clusterd/adapters/link/replica.hpp"

#include "clusterd/wire/config_hash.hpp"
#include "clusterd/wire/sync.hpp"
#include "tests/unit/link/pair.hpp"
#include "tests/unit/link/test_loop.hpp"

#include <algorithm>
#include <deque>

namespace clusterd {
namespace {

using test::pair_spec;
using test::test_key;
using test::TestLoop;

ConfigPtr make_config(std::string xml) {
    auto config = std::make_shared<Config>();
    config->hash = hash_config(xml);
    config->spec.cluster = xml.substr(0, 8);
    config->xml = std::move(xml);
    return config;
}

struct End {
    End(TestLoop& loop, Spec const& spec, NodeIndex self, Incarnation incarnation) {
        Replica::Callbacks c;
        c.up = [this](Incarnation p) { peers.push_back(p); };
        c.down = [this](std::string const&) { ++downs; };
        c.message = [this](SyncMessage m) { messages.push_back(std::move(m)); };
        c.aux = [this](std::string f) { aux.push_back(std::move(f)); };
        c.known = [this](Hash const& h) -> ConfigPtr {
            auto const found = std::find_if(known.begin(), known.end(), [&](auto const& k) { return k->hash == h; });
            return found == known.end() ? nullptr : *found;
        };
        c.parse = [this](std::string const& xml) -> Result<ConfigPtr> {
            ++parsed;
            if (xml.find("bad") != std::string::npos) return Error{"line 1: no such element"};
            return make_config(xml);
        };
        c.parse_aside = [this](std::string xml, auto done) { readings.push_back([xml, done] { done(make_config(xml)); }); };
        c.note = [this](Severity, Reason const& reason) { notes.push_back(text_of(reason)); };
        replica = std::make_unique<Replica>(loop, spec, self, incarnation, test_key(), std::move(c));
    }
    std::vector<Incarnation> peers;
    int downs = 0, parsed = 0;
    std::vector<SyncMessage> messages;
    std::vector<std::string> aux, notes;
    std::vector<ConfigPtr> known;
    std::deque<std::function<void()>> readings;  // of long configurations: each ends when it is called
    std::unique_ptr<Replica> replica;
};

class ReplicaTest : public testing::Test {
protected:
    void SetUp() override {
        a = std::make_unique<End>(loop, spec, NodeIndex::a, 1);
        b = std::make_unique<End>(loop, spec, NodeIndex::b, 2);
        ASSERT_TRUE(up());
    }
    bool up() {
        return loop.run_until([&] { return a->replica->up() && b->replica->up(); });
    }
    static DecisionPtr decision(ConfigPtr config, std::uint64_t index = 1) {
        auto d = std::make_shared<Decision>();
        d->id = {3, index};
        d->config = std::move(config);
        d->groups["web"].cause = "first start";
        return d;
    }
    TestLoop loop;
    Spec spec = pair_spec();
    std::unique_ptr<End> a, b;
};

TEST_F(ReplicaTest, AnAnswerCarriesItsCodeOnlyToAPeerThatHasAnnouncedThatItReadsCodes) {
    sync::CommandAnswer const answer{"7", false, {}, "no", *reason_named("newer-format")};
    ASSERT_TRUE(a->replica->send(answer));
    ASSERT_TRUE(b->replica->send(sync::CommandForward{}));
    ASSERT_TRUE(loop.run_until([&] { return a->messages.size() == 1; }));
    ASSERT_TRUE(a->replica->send(answer));
    ASSERT_TRUE(loop.run_until([&] { return b->messages.size() == 2; }));
    EXPECT_EQ(std::get<sync::CommandAnswer>(b->messages[0]).code, ReasonCode{});
    EXPECT_EQ(std::get<sync::CommandAnswer>(b->messages[1]).code, answer.code);
    EXPECT_TRUE(a->aux.empty());
}

TEST_F(ReplicaTest, ADecisionArrivesWithItsConfiguration) {
    ConfigPtr const config = make_config("<cluster/>");
    ASSERT_TRUE(a->replica->send(sync::StoreDecision{3, decision(config)}));
    ASSERT_TRUE(loop.run_until([&] { return b->messages.size() == 1; }));
    auto const& m = std::get<sync::StoreDecision>(b->messages[0]);
    ASSERT_TRUE(m.decision && m.decision->config);
    EXPECT_EQ(m.term, 3U);
    EXPECT_EQ(m.decision->config->xml, config->xml);
    EXPECT_EQ(m.decision->groups, decision(config)->groups);
    EXPECT_EQ(b->parsed, 1);
}

TEST_F(ReplicaTest, AConfigurationGoesOnceASessionAndAgainInTheNext) {
    ConfigPtr const config = make_config("<cluster/>");
    for (std::uint64_t i = 1; i <= 3; ++i) ASSERT_TRUE(a->replica->send(sync::StoreDecision{3, decision(config, i)}));
    ASSERT_TRUE(loop.run_until([&] { return b->messages.size() == 3; }));
    EXPECT_EQ(a->replica->info().frames_sent, 5U);  // and first that it reads changes
    // Back again: the peer named it itself, so it has it.
    ASSERT_TRUE(b->replica->send(sync::FollowerState{3, {3, 3}, decision(config, 3), 5}));
    ASSERT_TRUE(loop.run_until([&] { return a->messages.size() == 1; }));
    EXPECT_EQ(std::get<sync::FollowerState>(a->messages[0]).decision->config->xml, config->xml);
    EXPECT_EQ(b->replica->info().frames_sent, 2U);
    b.reset();
    b = std::make_unique<End>(loop, spec, NodeIndex::b, 3);
    ASSERT_TRUE(loop.run_until([&] { return a->peers.size() == 2; }));
    ASSERT_TRUE(up());
    ASSERT_TRUE(a->replica->send(sync::StoreDecision{3, decision(config, 4)}));
    ASSERT_TRUE(loop.run_until([&] { return b->messages.size() == 1; }));
    EXPECT_TRUE(std::get<sync::StoreDecision>(b->messages[0]).decision->config);
}

// As when a configuration is taken back: what the follower knew by itself it has forgotten by then.
TEST_F(ReplicaTest, AConfigurationOfBeforeIsSentAgain) {
    ConfigPtr const first = make_config("<cluster/>");
    b->known.push_back(first);
    ASSERT_TRUE(a->replica->send(sync::StoreDecision{3, decision(first, 1)}));
    std::uint64_t index = 1;
    for (int other = 0; other < 6; ++other) ASSERT_TRUE(a->replica->send(sync::StoreDecision{3, decision(make_config("<cluster version=\"" + std::to_string(other) + "\"/>"), ++index)}));
    ASSERT_TRUE(loop.run_until([&] { return b->messages.size() == index; }));
    b->known.clear();
    ASSERT_TRUE(a->replica->send(sync::StoreDecision{3, decision(first, ++index)}));
    ASSERT_TRUE(loop.run_until([&] { return b->messages.size() == index; })) << (b->notes.empty() ? "" : b->notes.back());
    EXPECT_EQ(std::get<sync::StoreDecision>(b->messages.back()).decision->config->xml, first->xml);
}

// The peer names what it had last while the next one is on its way to it.
TEST_F(ReplicaTest, AConfigurationOfBeforeIsNotHeldAndStillUnderstood) {
    std::weak_ptr<Config const> held;
    {
        ConfigPtr const first = make_config("<cluster/>");
        held = first;
        ASSERT_TRUE(a->replica->send(sync::StoreDecision{3, decision(first, 1)}));
    }
    ASSERT_TRUE(loop.run_until([&] { return b->messages.size() == 1; }));
    ASSERT_TRUE(a->replica->send(sync::StoreDecision{3, decision(make_config("<other/>"), 2)}));
    EXPECT_TRUE(held.expired());
    for (int twice = 0; twice < 2; ++twice) ASSERT_TRUE(b->replica->send(sync::FollowerState{3, {3, 1}, decision(make_config("<cluster/>")), 5}));
    ASSERT_TRUE(loop.run_until([&] { return a->messages.size() == 2; }));
    EXPECT_EQ(b->replica->info().frames_sent, 3U);  // that it reads changes, and these: no configuration
    EXPECT_EQ(std::get<sync::FollowerState>(a->messages[1]).decision->config->xml, "<cluster/>");
    EXPECT_EQ(a->parsed, 1);
}

TEST_F(ReplicaTest, WhatComesWhileALongConfigurationIsReadWaitsInItsOrder) {
    ConfigPtr const first = make_config(std::string(long_xml, 'x'));
    Command apply{"id", Verb::apply, {}, {}};
    apply.config = make_config(std::string(long_xml, 'y'));
    ASSERT_TRUE(a->replica->send(sync::StoreDecision{3, decision(first)}));
    ASSERT_TRUE(a->replica->send(sync::CommandForward{apply}));
    std::vector<std::string> lines;
    for (int i = 0; i < 500; ++i) ASSERT_TRUE(a->replica->send_aux(lines.emplace_back(std::to_string(i))));
    ASSERT_TRUE(loop.run_until([&] { return b->replica->info().frames_received == a->replica->info().frames_sent; }));
    for (std::size_t read = 0; read < 2; ++read) {
        EXPECT_EQ(b->messages.size(), read);
        EXPECT_TRUE(b->aux.empty());
        ASSERT_EQ(b->readings.size(), read + 1);
        b->readings[read]();
    }
    ASSERT_TRUE(a->replica->send_aux(lines.emplace_back("later")));
    ASSERT_TRUE(loop.run_until([&] { return b->aux == lines; }));
    EXPECT_EQ(std::get<sync::StoreDecision>(b->messages.at(0)).decision->config->hash, first->hash);
    EXPECT_EQ(std::get<sync::CommandForward>(b->messages.at(1)).command.config->spec.cluster, "yyyyyyyy");
    EXPECT_EQ(b->parsed, 0);
}

TEST_F(ReplicaTest, WhatWaitedForAConfigurationEndsWithItsSession) {
    ASSERT_TRUE(a->replica->send(sync::StoreDecision{3, decision(make_config(std::string(long_xml, 'x')))}));
    ASSERT_TRUE(loop.run_until([&] { return b->readings.size() == 1; }));
    a.reset();
    a = std::make_unique<End>(loop, spec, NodeIndex::a, 3);
    ASSERT_TRUE(loop.run_until([&] { return b->peers.size() == 2 && a->replica->up(); }));
    ASSERT_TRUE(a->replica->send_aux("of the next one"));
    ASSERT_TRUE(loop.run_until([&] { return b->aux.size() == 1; }));
    b->readings[0]();
    EXPECT_TRUE(b->messages.empty());
}

TEST_F(ReplicaTest, TheLastWordsOfABurstArriveThoughTheirSenderEnds) {
    ASSERT_TRUE(loop.run_until([&] { return a->replica->info().frames_received == 1; }));  // what is unread would reset the connection
    for (int i = 0; i < 100; ++i) ASSERT_TRUE(a->replica->send_aux("word"));
    a.reset();
    EXPECT_TRUE(loop.run_until([&] { return b->aux.size() == 100; }));
}

TEST_F(ReplicaTest, AKnownConfigurationIsNotParsedAgain) {
    ConfigPtr const config = make_config("<cluster/>");
    b->known.push_back(config);
    ASSERT_TRUE(a->replica->send(sync::StoreDecision{3, decision(make_config("<cluster/>"))}));
    ASSERT_TRUE(loop.run_until([&] { return b->messages.size() == 1; }));
    EXPECT_EQ(b->parsed, 0);
    EXPECT_EQ(std::get<sync::StoreDecision>(b->messages[0]).decision->config, config);
}

TEST_F(ReplicaTest, ADecisionWhoseConfigurationCannotBeUsedIsNotDeliveredAndSaidSo) {
    ASSERT_TRUE(a->replica->send(sync::StoreDecision{3, decision(make_config("<bad/>"))}));
    ASSERT_TRUE(a->replica->send(sync::DecisionStored{3, {3, 1}}));
    ASSERT_TRUE(loop.run_until([&] { return b->messages.size() == 1; }));
    EXPECT_TRUE(std::holds_alternative<sync::DecisionStored>(b->messages[0]));
    ASSERT_EQ(b->notes.size(), 2U);
    EXPECT_NE(b->notes[0].find("line 1: no such element"), std::string::npos);
    EXPECT_NE(b->notes[1].find("cluster state (version 3/1)"), std::string::npos);
}

TEST_F(ReplicaTest, ADecisionWithoutConfigurationIsDeliveredAsSuch) {
    ASSERT_TRUE(a->replica->send(sync::StoreDecision{3, decision(nullptr)}));
    ASSERT_TRUE(loop.run_until([&] { return b->messages.size() == 1; }));
    EXPECT_EQ(std::get<sync::StoreDecision>(b->messages[0]).decision->config, nullptr);
}

TEST_F(ReplicaTest, TheShellsOwnFramesPassAsTheyAre) {
    std::string const frame("\0\1\2 anything", 12);
    ASSERT_TRUE(b->replica->send_aux(frame));
    ASSERT_TRUE(b->replica->send_aux(""));
    ASSERT_TRUE(b->replica->send(Report{}));
    ASSERT_TRUE(loop.run_until([&] { return a->messages.size() == 1; }));
    EXPECT_EQ(a->aux, (std::vector<std::string>{frame, ""}));
}

// ---- only what is new ------------------------------------------------------------------------------------------------------------------

Report report_of(std::uint64_t sequence, std::initializer_list<std::string> online) {
    Report r;
    r.incarnation = 1;
    r.sequence = sequence;
    for (auto const& name : online) r.resources[name].state = ResourceState::online;
    return r;
}

TEST_F(ReplicaTest, OfTheNextDecisionOnlyWhatChangedIsSentAndItArrivesWhole) {
    auto first = std::make_shared<Decision>(*decision(make_config("<cluster/>")));
    for (int i = 0; i < 1000; ++i) first->groups["group-" + std::to_string(i)].cause = "first start";
    auto second = std::make_shared<Decision>(*first);
    second->id.index = 2;
    second->groups["group-7"].owner = NodeIndex::b;
    second->groups.erase("group-8");
    second->groups["new"].cause = "added";
    auto const third = decision(make_config("<other/>"), 3);
    for (DecisionPtr const& d : {DecisionPtr(first), DecisionPtr(second), third}) {
        ASSERT_TRUE(a->replica->send(sync::StoreDecision{3, d}));
        ASSERT_TRUE(loop.run_until([&] { return !b->messages.empty(); }));
        auto const got = std::get<sync::StoreDecision>(std::exchange(b->messages, {}).at(0));
        EXPECT_EQ(got.term, 3U);
        EXPECT_EQ(got.decision->id, d->id);
        EXPECT_EQ(got.decision->groups, d->groups);
        EXPECT_EQ(got.decision->config->xml, d->config->xml);
    }
    EXPECT_LT(encode_decision_change(*first, *second).size() * 50, encode_decision(*second).size());
    EXPECT_TRUE(b->notes.empty());
}

TEST_F(ReplicaTest, AChangeOfADecisionThatIsNotKnownIsRefusedAndSaidSo) {
    auto const first = decision(nullptr, 1), second = decision(nullptr, 2);
    auto const bytes = encode_decision_change(*first, *second);
    EXPECT_FALSE(decode_decision_change(bytes, *second));
    for (std::size_t n = 0; n < bytes.size(); ++n) EXPECT_FALSE(decode_decision_change(std::string_view(bytes).substr(0, n), *first)) << n;
}

TEST_F(ReplicaTest, WhatChangesOfAReportIsSentAsSuch) {
    ASSERT_TRUE(b->replica->send(report_of(5, {"ip"})));
    ASSERT_TRUE(loop.run_until([&] { return a->messages.size() == 1; }));  // by then both have said that they read changes
    ReportChange const change{5, report_of(6, {"server"})};
    ASSERT_TRUE(b->replica->send(change));
    ASSERT_TRUE(loop.run_until([&] { return a->messages.size() == 2; }));
    EXPECT_EQ(std::get<ReportChange>(a->messages[1]), change);
}

// An older clusterd reads no changes, and says nothing of them.
TEST(ReplicaOfAnOlderPeer, IsSentReportsAndDecisionsWhole) {
    TestLoop loop;
    Spec const spec = pair_spec();
    std::vector<std::string> frames;
    bool up = false;
    SyncChannel older(loop, spec, NodeIndex::a, 1, test_key(), {[&](Incarnation) { up = true; }, [](std::string const&) {}, [&](std::string_view f) { frames.emplace_back(f); }, {}, {}});
    End b(loop, spec, NodeIndex::b, 2);
    ASSERT_TRUE(loop.run_until([&] { return up && b.replica->up(); }));
    auto const next = [&] {
        EXPECT_TRUE(loop.run_until([&] { return !frames.empty(); }));
        std::string const frame = frames.front();
        frames.erase(frames.begin());
        auto message = decode_sync(std::string_view(frame).substr(1));
        EXPECT_TRUE(message) << frame;
        return message ? message->message : SyncMessage{};
    };
    ASSERT_TRUE(loop.run_until([&] { return frames.size() == 1; }));  // that it reads changes
    frames.clear();
    ASSERT_TRUE(b.replica->send(report_of(5, {"ip"})));
    ASSERT_TRUE(b.replica->send(ReportChange{5, report_of(6, {"server"})}));
    EXPECT_EQ(std::get<Report>(next()), report_of(5, {"ip"}));
    EXPECT_EQ(std::get<Report>(next()), report_of(6, {"ip", "server"}));
    for (std::uint64_t i = 1; i <= 2; ++i) {
        auto d = std::make_shared<Decision>();
        d->id = {3, i};
        ASSERT_TRUE(b.replica->send(sync::StoreDecision{3, d}));
        EXPECT_TRUE(std::holds_alternative<sync::StoreDecision>(next()));
    }
}

// One that couldn't read a decision can't read what follows it as a change either.
TEST(ReplicaOfAPeerThatMissesADecision, SendsItWhole) {
    TestLoop loop;
    Spec const spec = pair_spec();
    std::vector<std::string> frames;
    SyncChannel peer(loop, spec, NodeIndex::a, 1, test_key(), {[](Incarnation) {}, [](std::string const&) {}, [&](std::string_view f) { frames.emplace_back(f); }, {}, {}});
    End b(loop, spec, NodeIndex::b, 2);
    ASSERT_TRUE(loop.run_until([&] { return peer.up() && frames.size() == 1; }));
    std::string const reads_changes = frames.front();
    ASSERT_TRUE(peer.send(reads_changes));
    auto const order = [&](std::uint64_t index) {
        auto d = std::make_shared<Decision>();
        d->id = {3, index};
        frames.clear();
        EXPECT_TRUE(b.replica->send(sync::StoreDecision{3, d}));
        EXPECT_TRUE(loop.run_until([&] { return frames.size() == 1; }));
    };
    order(1);
    order(2);
    EXPECT_FALSE(decode_sync(std::string_view(frames.at(0)).substr(1))) << "a change";
    ASSERT_TRUE(peer.send(reads_changes));
    ASSERT_TRUE(loop.run_until([&] { return frames.size() == 2; }));
    auto const whole = decode_sync(std::string_view(frames.at(1)).substr(1));
    ASSERT_TRUE(whole);
    EXPECT_EQ(std::get<sync::StoreDecision>(whole->message).term, 3U);
    EXPECT_EQ(whole->decision->decision.id, (DecisionId{3, 2}));
}

TEST_F(ReplicaTest, NothingIsSentWhileItIsDown) {
    b.reset();
    ASSERT_TRUE(loop.run_until([&] { return a->downs == 1; }));
    EXPECT_FALSE(a->replica->send(Report{}));
    EXPECT_FALSE(a->replica->send_aux("x"));
}

}  // namespace
}  // namespace clusterd
