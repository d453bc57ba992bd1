// Another configuration while the cluster runs: what two whole simulated nodes make of it.
#include "tests/unit/core/applying.hpp"
#include "tests/hand_built_types.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace {

using namespace clusterd;
using namespace clusterd::sim;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(Applying, FromEitherNodeCountsOnBothAndTouchesNothingElse) {
    for (auto n : {a, b}) {
        Applying p;
        p.c.conditions.nothing_may_stop = true;  // breaks an invariant
        p.c.conditions.only_fault = "a new configuration";
        auto const next = changed(p.first(), 1, [](Spec& spec) {
            policy::spec_of(spec, "web-server").restart.limit = 7;
            policy::spec_of(spec, "web-ip").health.push_back({"tcp", {}, std::chrono::seconds(1), std::chrono::seconds(1), 2, 0});
            spec.groups.push_back(policy::group("more", {policy::resource("more-one")}));
        });
        EXPECT_EQ(p.apply(n, next), Outcome::done);
        EXPECT_EQ(p.counts(a), next->hash);
        EXPECT_EQ(p.counts(b), next->hash);
        EXPECT_TRUE(p.on(a, "more-one") || p.on(b, "more-one"));
        EXPECT_TRUE(p.c.machine(a).running.at("web-ip").checks);  // its first check runs, though it was online all the time
    }
}

TEST(Applying, WhatIsReplacedIsStartedAnewAndWhatNeedsItWaits) {
    Applying p;
    auto const next = other_data(p.first());
    EXPECT_EQ(p.apply(b, next), Outcome::done);
    EXPECT_TRUE(p.web_on(a));
    EXPECT_EQ(p.c.machine(a).running.at("web-data").spec->attributes.at("option"), "x");
    EXPECT_TRUE(p.c.machine(a).node->decision()->making_way.empty());
}

// The leader plans once a second whatever happens: nothing is to wait for that.
TEST(Applying, AndAMoveAreDecidedAsSoonAsAllHasStopped) {
    Applying p;
    p.c.conditions.start = p.c.conditions.stop = {10 * ms, 10 * ms};
    for (int i = 0; i < 4; ++i) EXPECT_EQ(p.apply(a, i % 2 == 0 ? other_data(p.first()) : p.first(), 300 * ms), Outcome::done) << i;
    for (int i = 0; i < 4; ++i) EXPECT_EQ(p.order(a, Command{"", Verb::move, "web"}, 300 * ms), Outcome::done) << i;
}

TEST(Applying, IsRefusedWithAReasonAndChangesNothing) {
    Applying p;
    p.c.logging = true;
    auto const says = [&](std::string const& words) {
        return std::any_of(p.c.log.begin(), p.c.log.end(), [&](std::string const& line) { return line.find(words) != std::string::npos; });
    };
    Hash other_base{};
    other_base[5] = 5;
    EXPECT_EQ(p.apply(a, changed(p.first(), 1, [](Spec& spec) { spec.cluster = "other"; })), Outcome::refused);
    EXPECT_TRUE(says("can't be changed while the cluster runs: the cluster's name"));
    EXPECT_EQ(p.apply(a, other_data(p.first()), 5 * s, other_base), Outcome::refused);
    EXPECT_TRUE(says("changed by someone else in the meantime"));
    EXPECT_EQ(p.apply(p.leader(), nullptr), Outcome::refused);
    EXPECT_TRUE(says("can't read this configuration"));
    EXPECT_EQ(p.apply(a, p.first()), Outcome::done);
    EXPECT_TRUE(says("already active"));
    EXPECT_EQ(p.counts(a), p.first()->hash);
    EXPECT_EQ(p.counts(b), p.first()->hash);
    EXPECT_TRUE(p.web_on(a));
}

TEST(Applying, OneAfterTheOther) {
    Applying p;
    p.begin_slowly(a, other_data(p.first()));
    EXPECT_EQ(p.apply(b, other_data(p.first(), 2), 100 * ms), Outcome::refused);
    p.run(10 * s);
    EXPECT_EQ(p.counts(b), other_data(p.first())->hash);
    EXPECT_EQ(p.apply(b, other_data(p.first(), 2)), Outcome::done);
}

TEST(Applying, ALeaderThatIsLostMeanwhileHasChangedNothing) {
    Applying p;
    NodeIndex const leader = p.leader(), survivor = other(leader);
    if (!p.web_on(survivor)) p.order(survivor, Verb::move, "web", name_of(p.c.spec(), survivor));
    ASSERT_TRUE(p.web_on(survivor));
    p.begin_slowly(survivor, other_data(p.first()));
    ASSERT_FALSE(p.c.machine(survivor).node->decision()->making_way.empty());
    p.c.power_cut(leader);
    p.run(20 * s);
    EXPECT_TRUE(p.web_on(survivor));
    EXPECT_EQ(p.counts(survivor), p.first()->hash);
    EXPECT_TRUE(p.c.machine(survivor).node->decision()->making_way.empty());
    EXPECT_EQ(p.c.memory.commands.rbegin()->second.outcome, Outcome::failed);
}

// A node that leads alone begins it while the other comes back: joined, it leads on, and nothing waits for what went under with the term before. (Trace 09.)
TEST(Applying, APeerThatComesBackMeanwhileDoesNotKeepItForEver) {
    bool went_under = false;
    for (Ns after = 0; after < 300 * ms; after += 5 * ms) {
        Applying p;
        p.c.conditions.fsync = {20 * ms, 20 * ms};
        NodeIndex const leader = p.leader();
        for (auto n : {a, b}) p.c.cut(n, true);
        p.run(10 * s);
        for (auto n : {a, b}) p.c.cut(n, false);
        p.run(after);
        Outcome const first = p.apply(leader, other_data(p.first()), 10 * s);
        went_under = went_under || first == Outcome::refused;
        EXPECT_EQ(p.apply(leader, other_data(p.first(), 2)), Outcome::done) << after / ms << " ms";
        EXPECT_EQ(p.counts(b), other_data(p.first(), 2)->hash);
    }
    EXPECT_TRUE(went_under);
}

TEST(Applying, ALeaderWhoseWorkerDiesMeanwhileCallsItOff) {
    int went_on = 0;
    for (int i = 0; i < 10; ++i) {
        Applying p;
        for (int k = 0; k < i; ++k) p.c.random.next();
        p.begin_slowly(p.leader(), other_data(p.first()));
        std::uint64_t const incarnation = p.c.machine(p.leader()).incarnation;
        NodeIndex const leader = p.leader();
        p.c.kill_worker(leader, 50 * ms);
        p.run(20 * s);
        went_on += p.c.machine(leader).incarnation == incarnation;
        EXPECT_TRUE(p.web_on(a) || p.web_on(b));
        EXPECT_EQ(p.counts(a), p.first()->hash);
        EXPECT_TRUE(p.c.machine(a).node->decision()->making_way.empty());
    }
    EXPECT_GT(went_on, 0);
}

TEST(Applying, AnOwnerThatIsLostIsWaitedForUntilItsPermitIsOver) {
    Applying p;
    NodeIndex const leader = p.leader(), owner = other(leader);
    p.order(leader, Verb::move, "web", name_of(p.c.spec(), owner));
    p.order(leader, Verb::move, "mail", name_of(p.c.spec(), leader));  // as fit as the other, it doesn't wait
    ASSERT_TRUE(p.web_on(owner));
    // The address goes to the group that has no part in it, under another name: it must not be held twice.
    auto const next = changed(p.first(), 1, [](Spec& spec) {
        auto moved = policy::spec_of(spec, "web-ip");
        moved.name = "second-ip";
        std::erase_if(spec.groups[0].resources, [](ResourceSpec const& r) { return r.name == "web-ip"; });
        policy::spec_of(spec, "web-server").depends = {};
        spec.groups.push_back(policy::group("third", {moved}));
    });
    p.c.freeze(owner, true);
    while (p.c.memory.role[at(leader)] != Role::alone) p.run(ms);
    ASSERT_TRUE(p.c.permitted(owner));
    EXPECT_EQ(p.apply(leader, next, 20 * s), Outcome::done);
    EXPECT_EQ(p.counts(leader), next->hash);
    EXPECT_TRUE(p.on(leader, "second-ip"));
    p.c.thaw(owner);
    p.run(20 * s);
    EXPECT_EQ(p.counts(owner), next->hash);
}

// web's disk doesn't end by itself with its node's permit, and nobody can say that the lost node is off.
TEST(Applying, WhatTheLostNodeMayStillRunIsNotWaitedForAndTheRestIsFree) {
    for (bool const survivor_has_it : {true, false}) {
        auto const fenced = std::make_shared<Config>(*config());
        policy::spec_of(fenced->spec, "web-data").attributes["protection"] = "fence";
        Applying p(fenced);
        p.c.logging = true;
        ASSERT_TRUE(p.web_on(a));
        p.c.power_cut(survivor_has_it ? b : a);
        p.run(5 * s);
        NodeIndex const survivor = survivor_has_it ? a : b;
        EXPECT_EQ(p.apply(survivor, other_data(p.first())), survivor_has_it ? Outcome::done : Outcome::refused);
        EXPECT_EQ(p.apply(survivor, changed(p.first(), 2, [](Spec& spec) { policy::spec_of(spec, "mail-ip").attributes["label"] = "x"; })), Outcome::done);
        bool const told = std::any_of(p.c.log.begin(), p.c.log.end(), [](std::string const& l) { return l.find("may still be running on the lost node") != std::string::npos; });
        EXPECT_EQ(told, !survivor_has_it);
    }
}

TEST(Applying, ANodeThatWasAwayGoesOverWhenItIsBack) {
    Applying p;
    p.c.power_cut(b);
    p.run(5 * s);
    auto const next = changed(other_data(p.first()), 1, [](Spec& spec) { spec.groups.erase(spec.groups.begin() + 1); });
    EXPECT_EQ(p.apply(a, next), Outcome::done);
    p.c.power_on(b);
    p.run(5 * s);
    EXPECT_EQ(p.counts(b), next->hash);
    p.c.power_cut(a);
    p.run(5 * s);
    EXPECT_TRUE(p.web_on(b));
}

// It finds on the disk what was decided without it: by that configuration it plans, though it hasn't gone over to it yet.
TEST(Applying, ANodeThatWasAwayTakesOverByWhatWasDecidedWithoutIt) {
    Applying p;
    p.c.power_cut(a);
    p.run(5 * s);
    auto const next = changed(p.first(), 1, [](Spec& spec) { spec.groups.push_back(policy::group("more", {policy::resource("more-one")})); });
    EXPECT_EQ(p.apply(b, next), Outcome::done);
    EXPECT_EQ(p.order(b, Verb::offline, "more"), Outcome::done);
    p.c.power_cut(b);
    p.c.power_on(a);
    p.run(10 * s);
    EXPECT_TRUE(p.web_on(a));
    EXPECT_EQ(p.counts(a), next->hash);
    auto const& groups = p.c.machine(a).node->decision()->groups;
    ASSERT_TRUE(groups.contains("more"));
    EXPECT_FALSE(groups.at("more").wanted_online);  // the operator's word, given while it was away
}

TEST(Applying, WhatAnOperatorTookOfflineStaysSoInAnotherGroup) {
    Applying p;
    EXPECT_EQ(p.order(a, Verb::offline, "mail-ip"), Outcome::done);
    auto const next = changed(p.first(), 1, [](Spec& spec) {
        auto moved = policy::spec_of(spec, "mail-ip");
        moved.depends = {};
        std::erase_if(spec.groups[1].resources, [](ResourceSpec const& r) { return r.name == "mail-ip"; });
        spec.groups[0].resources.push_back(moved);
    });
    EXPECT_EQ(p.apply(a, next), Outcome::done);
    EXPECT_FALSE(p.on(a, "mail-ip"));
    EXPECT_THAT(p.c.machine(a).node->decision()->groups.at("web").held_offline, ElementsAre("mail-ip"));
    EXPECT_THAT(p.c.machine(a).node->decision()->groups.at("mail").held_offline, IsEmpty());
}

// Killed in vain, and dropped meanwhile by the other node: it isn't forgotten before it has ended.
TEST(Applying, WhatCanNotBeEndedIsNotForgotten) {
    Applying p;
    p.c.resource_sticks(a, "web-data", never);
    p.run(40 * s);  // a gives up its permit
    ASSERT_TRUE(p.on(b, "web-data"));
    auto const next = changed(p.first(), 1, [](Spec& spec) {
        spec.groups[0].resources.erase(spec.groups[0].resources.begin() + 1);
        for (auto& r : spec.groups[0].resources) r.depends = {};
    });
    EXPECT_EQ(p.apply(b, next), Outcome::done);
    p.run(10 * s);
    EXPECT_EQ(p.counts(a), p.first()->hash);
    p.c.machine(a).running.at("web-data").dies_at = p.c.now;
    p.run(60 * s);
    EXPECT_EQ(p.counts(a), next->hash);
}

// Killed in vain where nobody else may have it: a change that takes it offline would wait for ever, and every later one for that.
TEST(Applying, WhatCanNotBeStoppedIsNotWaitedFor) {
    for (auto n : {a, b}) {
        Applying p;
        EXPECT_EQ(p.order(a, Verb::pause, "beta"), Outcome::done);
        auto const next = other_data(p.first());
        p.begin_slowly(n, next);
        p.c.resource_sticks(a, "web-data", never);
        p.run(60 * s);
        EXPECT_EQ(p.c.memory.commands.rbegin()->second.outcome, Outcome::refused);  // told why, and nothing was changed
        EXPECT_TRUE(p.c.machine(a).node->decision()->making_way.empty());
        EXPECT_EQ(p.apply(n, next), Outcome::refused);  // at once: the rest isn't stopped for it
        auto const more = changed(p.first(), 2, [](Spec& spec) { spec.groups.push_back(policy::group("more", {policy::resource("more-one")})); });
        EXPECT_EQ(p.apply(n, more), Outcome::done);  // what doesn't touch it goes on
        p.c.machine(a).running.at("web-data").dies_at = p.c.now;
        p.run(60 * s);
        EXPECT_TRUE(p.web_on(a));
    }
}

TEST(Applying, AMaintenanceCallsItOff) {
    Applying p;
    auto const next = other_data(p.first());
    p.begin_slowly(p.leader(), next);
    Command maintain{"", Verb::maintenance, "web"};
    maintain.for_ms = 3'600'000;
    EXPECT_EQ(p.order(a, maintain), Outcome::done);
    EXPECT_EQ(p.counts(a), p.first()->hash);
    EXPECT_TRUE(p.c.machine(a).node->decision()->making_way.empty());
}

TEST(Applying, TwoInOneDraftAreOneAfterTheOther) {
    Applying p;
    NodeIndex const leader = p.leader();
    ResourceSpec address = policy::resource("third-ip");
    set_type(address, "ip-address");
    address.attributes["address"] = "x";
    auto const first = changed(p.first(), 1, [&](Spec& spec) {
        spec.groups.push_back(policy::group("third", {address}));
        spec.groups.back().preferred = a;
    });
    auto const second = changed(p.first(), 2, [&](Spec& spec) {
        policy::spec_of(spec, "web-data").attributes["option"] = "x";
        address.name = "fourth-ip";
        spec.groups.push_back(policy::group("fourth", {address}));
        spec.groups.back().preferred = b;
    });
    p.c.conditions.stop = {2 * s, 2 * s};
    p.c.command(leader, {"0", Verb::reset, "web"});  // under way while both come in
    for (auto const& [id, config] : {std::pair<std::string, ConfigPtr>{"1", first}, {"2", second}}) {
        Command command{id, Verb::apply};
        command.config = config;
        p.c.command(leader, command);
    }
    p.run(20 * s);
    EXPECT_EQ(p.counts(a), second->hash);
    EXPECT_EQ(p.counts(b), second->hash);
    EXPECT_TRUE(p.on(b, "fourth-ip"));
    EXPECT_TRUE(p.web_on(a));
}

}  // namespace
