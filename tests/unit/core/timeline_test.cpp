// The record of a failover: which phases it names, and when it is complete.
#include "tests/unit/core/policy_world.hpp"

#include "clusterd/core/placement/timeline.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace {

using namespace clusterd;
using namespace clusterd::policy;
using ::testing::ElementsAre;

std::string shown(Phase const& p) { return p.name + " " + std::to_string(p.ms); }

// web moves from alpha to beta.
struct Way {
    Way() {
        decision.id = {3, 7};
        decision.groups["web"].draining_to = b;
        for (auto n : {a, b}) say(n, "disk", n == a ? ResourceState::online : ResourceState::offline), say(n, "ip", n == a ? ResourceState::online : ResourceState::offline);
    }
    void say(NodeIndex n, std::string const& name, ResourceState s) {
        reports[at(n)].under = decision.id;
        reports[at(n)].resources[name] = {s, s == ResourceState::offline};
    }
    void hand_over() {
        decision.groups["web"].owner = b;
        decision.groups["web"].draining_to.reset();
    }
    // Complete?
    bool look(Duration since) {
        now = at_time(since);
        Effects out;
        lines.observe(now, spec, decision, {&reports[0], heard_b ? &reports[1] : nullptr}, nullptr, out);
        if (out.empty()) return false;
        record = std::get<effect::RecordFailover>(out.at(0)).record;
        return true;
    }
    std::vector<std::string> phases() const {
        std::vector<std::string> all;
        for (auto const& p : record.phases) all.push_back(shown(p));
        return all;
    }
    void begin(std::vector<Phase> known = {}, Duration ago = 0s) { lines.begin(now, "web", a, b, "moved by an operator", now.mono - ago, std::move(known)); }

    Spec spec = spec_of({group("web", {resource("disk"), resource("ip", needs("disk"))})});
    Decision decision;
    std::array<Report, 2> reports;
    bool heard_b = true;
    Now now = at_time(0s);
    Timelines lines;
    FailoverRecord record;
};

TEST(Timelines, AMoveNamesEachPhaseAndHowLongItTook) {
    Way w;
    w.begin();
    EXPECT_FALSE(w.look(100ms));
    w.say(a, "disk", ResourceState::offline), w.say(a, "ip", ResourceState::offline);
    EXPECT_FALSE(w.look(300ms));
    w.hand_over();
    EXPECT_FALSE(w.look(350ms));
    w.say(b, "disk", ResourceState::online_pending);
    EXPECT_FALSE(w.look(400ms));
    w.say(b, "disk", ResourceState::online), w.say(b, "ip", ResourceState::online_pending);
    EXPECT_FALSE(w.look(600ms));
    w.say(b, "ip", ResourceState::online);
    EXPECT_TRUE(w.look(700ms));
    EXPECT_THAT(w.phases(), ElementsAre("offline on alpha 300", "decide 50", "online disk 200", "online ip 100"));
    EXPECT_EQ(w.record.from, "alpha");
    EXPECT_EQ(w.record.to, "beta");
    EXPECT_EQ(w.record.cause, "moved by an operator");
    EXPECT_EQ(w.record.start_wall_ms, start_of_time_ms);
    EXPECT_FALSE(w.look(800ms)) << "told once";
}

TEST(Timelines, AnOptionalResourceThatGaveUpKeepsNoneOpen) {
    Way w;
    w.spec = spec_of({group("web", {resource("disk"), resource("extra", needs("disk"))})});
    w.spec.groups[0].resources[1].affects_group = false;
    w.decision.groups["web"].wanted_online = true;
    w.begin();
    w.say(a, "disk", ResourceState::offline);
    w.hand_over();
    w.say(b, "disk", ResourceState::online);
    w.say(b, "extra", ResourceState::online_pending);
    EXPECT_FALSE(w.look(300ms));
    w.say(b, "extra", ResourceState::failed);
    EXPECT_FALSE(w.look(400ms)) << "it is tried again";
    w.reports[at(b)].resources["extra"].retry_wall_ms = start_of_time_ms + 60'000;
    EXPECT_TRUE(w.look(500ms));
}

TEST(Timelines, WhatBeginsBeforeItIsDecidedWaitedForNoDecision) {
    Way w;
    w.begin();
    w.say(a, "disk", ResourceState::offline), w.say(a, "ip", ResourceState::offline);
    EXPECT_FALSE(w.look(300ms));
    w.say(b, "disk", ResourceState::online_pending);
    EXPECT_FALSE(w.look(301ms));
    w.say(b, "disk", ResourceState::online), w.say(b, "ip", ResourceState::online_pending);
    EXPECT_FALSE(w.look(320ms));
    w.hand_over();
    EXPECT_FALSE(w.look(340ms));
    w.say(b, "ip", ResourceState::online);
    EXPECT_TRUE(w.look(350ms));
    EXPECT_THAT(w.phases(), ElementsAre("offline on alpha 300", "decide 1", "online disk 19", "online ip 30"));
}

TEST(Timelines, ATakeoverBeginsWhereTheTroubleBegan) {
    Way w;
    w.now = at_time(2s);
    w.hand_over();
    w.begin({{"detect", 300}, {"permit wait", 700}}, 1s);
    w.say(b, "disk", ResourceState::online), w.say(b, "ip", ResourceState::online);
    EXPECT_TRUE(w.look(2s));
    EXPECT_EQ(w.record.start_wall_ms, start_of_time_ms + 1000);
    EXPECT_THAT(w.phases(), ElementsAre("detect 300", "permit wait 700", "online disk 0", "online ip 0"));
}

TEST(Timelines, ATakeoverNamesWhatItWaitedFor) {
    auto const at = [](Duration since) { return at_time(since).mono; };
    auto const told = [](TakeoverTimes const& t) {
        std::vector<std::string> all;
        for (auto const& p : takeover_phases(t)) all.push_back(shown(p));
        return all;
    };
    TakeoverTimes t{at(1s), at(1300ms), at(1900ms), at(2s), forever, false, at(2010ms)};
    EXPECT_THAT(told(t), ElementsAre("detect 300", "arbitrate 600", "permit wait 100", "decide 10"));
    t.now = at(4010ms), t.off = at(4s), t.waits_for_fence = true;
    EXPECT_THAT(told(t), ElementsAre("detect 300", "arbitrate 600", "permit wait 100", "fence 2000", "decide 10"));
    t.waits_for_fence = false;  // switched off all the same, and not waited for
    EXPECT_THAT(told(t), ElementsAre("detect 300", "arbitrate 600", "permit wait 100", "decide 2010"));
    t.now = at(1960ms), t.off = at(1950ms);
    EXPECT_THAT(told(t), ElementsAre("detect 300", "arbitrate 600", "fence 50", "decide 10")) << "off before its permits were over";
    t.off = at(500ms);
    EXPECT_THAT(told(t), ElementsAre("detect 300", "arbitrate 600", "permit wait 60", "decide 0")) << "an answer of before counts for nothing";
}

TEST(Timelines, WhatIsHeldOfflineIsNotWaitedFor) {
    Way w;
    w.decision.groups["web"].held_offline = {"ip"};
    w.hand_over();
    w.begin({{"detect", 1}});
    w.say(b, "disk", ResourceState::online);
    EXPECT_TRUE(w.look(1s));
}

TEST(Timelines, AnOfflineGroupIsCompleteWithItsOwner) {
    Way w;
    w.decision.groups["web"].wanted_online = false;
    w.begin();
    w.say(a, "disk", ResourceState::offline), w.say(a, "ip", ResourceState::offline);
    EXPECT_FALSE(w.look(1s));
    w.hand_over();
    EXPECT_TRUE(w.look(1s));
}

TEST(Timelines, AGroupThatFailsOnItsNewNodeIsRecordedAsFailed) {
    Way w;
    w.hand_over();
    w.begin({{"detect", 1}});
    w.reports[1].failed_groups["web"] = "disk";
    w.reports[1].under = {3, 6};
    EXPECT_FALSE(w.look(1s)) << "that was before";
    w.reports[1].under = {3, 7};
    EXPECT_TRUE(w.look(1s));
    EXPECT_EQ(w.record.outcome, MoveOutcome::failed);
}

TEST(Timelines, OnlyAFailureJustAfterTheStartChangesTheOutcome) {
    for (auto const& [ran, outcome] : {std::pair(100ms, MoveOutcome::failed), std::pair(2000ms, MoveOutcome::completed)}) {
        Way w;
        w.hand_over();
        w.begin({{"detect", 1}});
        w.say(b, "disk", ResourceState::online), w.say(b, "ip", ResourceState::online);
        EXPECT_TRUE(w.look(1s));
        w.say(b, "ip", ResourceState::failed);
        w.reports[1].failed_groups["web"] = "ip";
        w.look(1s + ran);
        EXPECT_EQ(w.record.outcome, outcome);
    }
}

TEST(Timelines, AMoveWhoseEndIsNotSeenIsRecordedAsInterrupted) {
    Way w;
    w.begin();
    w.lines.keep_arrivals(w.now, a);
    Effects out;
    w.lines.record_abandoned(out);
    EXPECT_EQ(std::get<effect::RecordFailover>(out.at(0)).record.outcome, MoveOutcome::interrupted);
    EXPECT_FALSE(w.lines.any());
}

TEST(Timelines, IsNotCompleteBeforeTheNewOwnerWasHeard) {
    Way w;
    w.hand_over();
    w.begin({{"detect", 1}});
    w.heard_b = false;
    EXPECT_FALSE(w.look(10s));
}

TEST(Timelines, AMoveThatWasCalledOffIsRecordedAsCancelled) {
    Way w;
    w.begin();
    w.decision.groups["web"].draining_to.reset();
    EXPECT_TRUE(w.look(1s));
    EXPECT_EQ(w.record.outcome, MoveOutcome::cancelled);
    EXPECT_FALSE(w.look(2s)) << "and it is over";
}

TEST(Timelines, NothingIsToldAfterTheLeaderIsNoneAnyMore) {
    Way w;
    w.begin();
    w.lines.clear();
    w.hand_over();
    w.say(b, "disk", ResourceState::online), w.say(b, "ip", ResourceState::online);
    EXPECT_FALSE(w.look(1s));
}

}  // namespace
