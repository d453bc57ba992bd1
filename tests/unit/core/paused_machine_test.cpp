// A virtual machine that is paused, with its clock: two whole nodes, simulated. What the protocol can't prevent then it ends at once.
#include "tests/unit/core/pair.hpp"

#include <gtest/gtest.h>

namespace {

using namespace clusterd;
using namespace clusterd::sim;

// Nobody is heard, so it can't tell by the other one's clock how long it was paused; the one that took over is gone, and has left the disk free. It goes on alone
// within what is left of its permit, and reads there what was decided.
struct Deaf : Pair {
    using Pair::Pair;
    void pause(Ns by) {
        for (auto n : {a, b}) c.cut(n, true);
        c.pause_machine(a);
        run(by);
        EXPECT_TRUE(web_on(b));
        c.kill_service(b);
        run(2 * s);
        c.start_service(b);
        for (int i = 0; i < 5000 && c.disk.slot[at(b)].state != Role::seeking; ++i) run(ms);
        c.power_cut(b);
        c.wake_machine(a);
        Ns const woke = c.now;
        while (c.machine(a).resume.role != Role::alone && c.now < woke + 2 * s) run(ms);
        EXPECT_FALSE(nothing_on(a)) << "else this shows nothing";
    }
    // Once it is alone, though its own decision is late.
    Ns stops_within() {
        Ns const alone = c.now;
        c.conditions.store[at(a)].stalls = 400 * ms;
        while (!nothing_on(a) && c.now < alone + 10 * s) run(ms);
        return c.now - alone;
    }
};

TEST(PausedMachine, WhatWasTakenOverMeanwhileEndsAtOnceAndNotInOrder) {
    Pair p;
    ASSERT_TRUE(p.web_on(a));
    p.c.pause_machine(a);
    p.run(10 * s);
    ASSERT_TRUE(p.web_on(b));
    p.c.conditions.stop = {20 * s, 20 * s};
    p.c.wake_machine(a);
    p.run(3 * s);
    EXPECT_TRUE(p.nothing_on(a));
    EXPECT_TRUE(p.web_on(b));
    EXPECT_EQ(p.c.machine(a).resume.role, Role::joined);
}

bool reports_an_overlap(Pair const& p) {
    return std::ranges::any_of(p.c.log, [](auto const& line) { return line.find("was still running on this node") != std::string::npos; });
}

// The links fail and alpha cannot reach the disk, so it makes an emergency stop and beta takes over.
void isolate_alpha(Pair& p, bool is_isolated) {
    p.c.conditions.disk[at(a)].failing = is_isolated;
    for (auto n : {a, b}) p.c.cut(n, is_isolated);
}

TEST(PausedMachine, ATimerThatOutlivesAnEmergencyStopIsNoOverlap) {
    Pair p(without_freezing(*config()));
    p.c.logging = true;
    isolate_alpha(p, true);
    p.run(5 * s);
    ASSERT_TRUE(p.web_on(b));
    p.c.machine(a).running.at("web-server").busy = true;  // Its orderly stop waits.
    p.c.freeze(a, false);
    p.c.machine(a).backlog.emplace_back(event::ResourceChanged{"web-server", 0, ResourceState::online});
    p.c.thaw(a);
    std::uint64_t const stops = p.c.machine(a).emergency_serial;
    isolate_alpha(p, false);
    p.run(5 * s);
    EXPECT_GT(p.c.machine(a).emergency_serial, stops);
    EXPECT_FALSE(reports_an_overlap(p));
}

TEST(PausedMachine, AnOverlapIsReportedAfterAnEarlierEmergencyStop) {
    Deaf p;
    isolate_alpha(p, true);
    p.run(5 * s);
    isolate_alpha(p, false);
    p.run(10 * s);
    ASSERT_EQ(p.order(a, Verb::move, "web", "alpha"), Outcome::done);
    p.c.logging = true;
    p.pause(10 * s);
    p.stops_within();
    EXPECT_TRUE(reports_an_overlap(p));
}

// Stops and starts that have time: what ends within a second isn't ended by its own deadline.
ConfigPtr patient() {
    auto made = std::make_shared<Config>(*config());
    for (auto& g : made->spec.groups)
        for (auto& r : g.resources) r.online_timeout = r.offline_timeout = std::chrono::minutes(2);
    return made;
}

// It was to move away just then, and stops slowly: that it is on its way changes nothing. (Trace 05; seed 22904.)
TEST(PausedMachine, AlsoWhatWasOnItsWayToTheOther) {
    Pair p(patient());
    ASSERT_EQ(p.order(a, Verb::offline, "mail"), Outcome::done);  // it would be enough
    p.c.conditions.stop = {60 * s, 60 * s};
    EXPECT_EQ(p.order(a, {"", Verb::move, "web", "beta"}, 500 * ms), Outcome::running);
    p.c.pause_machine(a);
    p.run(10 * s);
    ASSERT_TRUE(p.web_on(b));
    p.c.wake_machine(a);
    p.run(2 * s);
    EXPECT_TRUE(p.nothing_on(a));
    EXPECT_TRUE(p.web_on(b));

    Deaf q(patient());
    ASSERT_EQ(q.order(a, Verb::offline, "mail"), Outcome::done);
    q.c.conditions.stop = {60 * s, 60 * s};
    EXPECT_EQ(q.order(a, {"", Verb::move, "web", "beta"}, 500 * ms), Outcome::running);
    q.pause(10 * s);
    EXPECT_LE(q.stops_within(), 100 * ms);
}

// Alone by the disk, and paused just as the other one takes its offer. What had reached it before it slept makes it joined when it wakes up, and no cycle of the disk tells it
// what happened since. (Trace 19; seed 80052509.)
TEST(PausedMachine, AlsoWhatRunsByAPermitOfTheDisk) {
    for (bool const dies : {false, true})  // its worker, once it has heard the other one
        for (Ns phase = 0; phase < 100 * ms; phase += 4 * ms) {
            Pair p(patient());
            for (auto n : {a, b}) p.c.cut(n, true);
            p.run(5 * s + phase);
            ASSERT_EQ(p.c.machine(a).resume.role, Role::alone);
            for (auto n : {a, b}) p.c.cut(n, false);
            p.c.conditions.delay = {70 * ms, 70 * ms};
            for (int i = 0; i < 1000 && p.c.machine(b).resume.role != Role::joined; ++i) p.run(ms);
            p.c.cut(a, true);
            p.run(60 * ms);  // the disk gives a newer permit than the last that the other one has heard of
            ASSERT_EQ(p.c.machine(a).resume.role, Role::alone) << "it hasn't heard that yet";
            p.c.pause_machine(a);
            p.c.cut(a, false);
            p.run(10 * s);
            ASSERT_TRUE(p.web_on(b));
            p.c.conditions.only_heartbeats = true;  // what was decided reaches it late
            p.c.wake_machine(a);
            if (dies) p.run(25 * ms), p.c.kill_worker(a, 5 * ms);
            ASSERT_NO_THROW(p.run(2 * s)) << phase / ms << " ms";
            EXPECT_TRUE(p.nothing_on(a));
            EXPECT_TRUE(p.web_on(b));
        }
}

// Nobody was paused: a worker that is replaced while the links are cut has no reason to end anything when they are whole again, though the other node has decided meanwhile.
TEST(PausedMachine, AReplacedWorkerDoubtsNoPermitOfThePeer) {
    auto const with = std::make_shared<Config>(*patient());
    with->spec.timing = timing_of("wan");
    int went_on = 0;
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        Pair p(with, seed);
        p.run(60 * s);
        ASSERT_EQ(p.order(a, Verb::move, "mail", "beta"), Outcome::done);
        p.run(30 * s);
        for (auto n : {a, b}) p.c.cut(n, true);
        p.run(6 * s);
        NodeIndex const seeks = p.c.machine(a).resume.role == Role::seeking ? a : b;
        ASSERT_EQ(p.c.machine(seeks).resume.role, Role::seeking);
        ASSERT_EQ(p.c.machine(other(seeks)).resume.role, Role::alone);
        std::uint64_t const incarnation = p.c.machine(seeks).incarnation;
        p.c.kill_worker(seeks, 50 * ms);
        p.run(1 * s);
        went_on += p.c.machine(seeks).incarnation == incarnation;
        for (auto n : {a, b}) p.c.cut(n, false);
        for (int i = 0; i < 1000; ++i) {
            p.run(10 * ms);
            ASSERT_TRUE(seeks == a ? p.web_on(a) : p.on(b, "mail-server")) << "seed " << seed << ", " << 10 * i << " ms after";
        }
    }
    EXPECT_GT(went_on, 5);
}

// A start of it hung, its worker died, and the one that went on hadn't found out yet. (Trace 06; seed 32336.)
TEST(PausedMachine, AlsoWhatItsWorkerHasNotFoundOut) {
    Pair p(patient());
    for (char const* group : {"mail", "web"}) ASSERT_EQ(p.order(a, Verb::offline, group), Outcome::done);
    p.c.conditions.start_hangs = 1;
    EXPECT_EQ(p.order(a, {"", Verb::online, "web"}, 500 * ms), Outcome::running);
    p.c.conditions.start_hangs = 0;
    p.c.kill_worker(a, 50 * ms);
    p.run(200 * ms);
    p.c.pause_machine(a);
    p.run(5 * s);
    ASSERT_TRUE(p.web_on(b));
    p.c.wake_machine(a);
    p.run(2 * s);
    EXPECT_TRUE(p.nothing_on(a));
    EXPECT_TRUE(p.web_on(b));
}

// The worker after that is another incarnation, and has started nothing itself. (Seed 13000547.)
TEST(PausedMachine, AlsoWhatAnotherIncarnationHadBegun) {
    int others = 0;
    for (std::uint64_t seed = 1; seed <= 40; ++seed) {
        Pair p(patient(), seed);
        for (char const* group : {"mail", "web"}) ASSERT_EQ(p.order(a, Verb::offline, group), Outcome::done);
        p.c.conditions.start_hangs = 1;
        EXPECT_EQ(p.order(a, {"", Verb::online, "web"}, 500 * ms), Outcome::running);
        p.c.conditions.start_hangs = 0;
        std::uint64_t const incarnation = p.c.machine(a).incarnation;
        p.c.kill_worker(a, 50 * ms);
        p.run(200 * ms);
        p.c.pause_machine(a);
        p.run(5 * s);
        ASSERT_TRUE(p.web_on(b));
        p.c.wake_machine(a);
        p.run(2 * s);
        others += p.c.machine(a).incarnation != incarnation;
        EXPECT_TRUE(p.nothing_on(a)) << seed;
        EXPECT_TRUE(p.web_on(b)) << seed;
    }
    EXPECT_GT(others, 0);
}

// Its worker dies when it has stored what was decided without it, and before it has acted on it: the next one begins with a configuration that no longer
// names what runs here. (Seed 1013539.)
TEST(PausedMachine, AlsoWhatItsDeadWorkerHadStoredOnly) {
    int went_on = 0;
    for (Ns dies = 0; dies < 60 * ms; dies += ms / 2) {
        Pair p(patient());
        p.c.pause_machine(a);
        p.run(10 * s);
        ASSERT_TRUE(p.web_on(b));
        Command apply{"", Verb::apply};
        auto const next = std::make_shared<Config>(*patient());
        next->hash[1] = 1;
        next->xml = "<cluster/>";
        std::erase_if(next->spec.groups, [](GroupSpec const& g) { return g.name == "mail"; });
        apply.config = next;
        ASSERT_EQ(p.order(b, apply), Outcome::done);
        p.c.conditions.stop = {60 * s, 60 * s};
        p.c.wake_machine(a);
        std::uint64_t const incarnation = p.c.machine(a).incarnation;
        p.run(dies);
        p.c.kill_worker(a, 5 * ms);
        p.run(2 * s);
        went_on += p.c.machine(a).incarnation == incarnation;
        EXPECT_TRUE(p.nothing_on(a)) << dies / 1000 << " us";
        EXPECT_TRUE(p.web_on(b));
    }
    EXPECT_GT(went_on, 0);
}

// It hears by the other one's clock that its own stood still, and stops what it has, also where that can't tell it what was decided meanwhile.
TEST(PausedMachine, StopsWithTheFirstHeartbeatThatItHears) {
    for (bool const talk : {true, false}) {
        Pair p;
        p.c.pause_machine(a);
        p.c.conditions.only_heartbeats = !talk;
        p.run(2 * s);
        ASSERT_TRUE(p.web_on(b));
        p.c.wake_machine(a);
        Ns const woke = p.c.now;
        while (!p.nothing_on(a) && p.c.now < woke + 10 * s) p.run(ms);
        EXPECT_LE(p.c.now - woke, 120 * ms) << talk;  // a heartbeat, and what the emergency stop takes
        p.run(10 * s);
        EXPECT_TRUE(p.nothing_on(a));
        EXPECT_TRUE(p.web_on(b));
    }
}

// The other one was started again meanwhile: by its new process nobody can tell how long the pause was.
TEST(PausedMachine, StopsBeforeItJoinsOneThatWasStartedAgain) {
    for (Ns dies = 0; dies < 120 * ms; dies += 2 * ms) {  // and its worker with it; 0: it doesn't
        Pair p;
        p.c.pause_machine(a);
        p.c.power_cut(b);
        p.run(1 * s);
        p.c.power_on(b);
        p.run(3 * s);
        ASSERT_TRUE(p.web_on(b));
        p.c.conditions.only_heartbeats = true;
        p.c.wake_machine(a);
        if (dies != 0) p.run(dies), p.c.kill_worker(a, 5 * ms);
        ASSERT_NO_THROW(p.run(1200 * ms)) << dies / ms << " ms";
        EXPECT_TRUE(p.nothing_on(a));
        p.run(10 * s);
        EXPECT_TRUE(p.nothing_on(a));
        EXPECT_TRUE(p.web_on(b));
    }
}

// As soon as it reads that, and not only once it has decided anything itself. (Seed 17047547.)
TEST(PausedMachine, StopsWhatItReadsOnTheDiskWasTakenOver) {
    Deaf p;
    p.pause(5 * s);
    EXPECT_LE(p.stops_within(), 100 * ms);
}

// Nobody was heard at that time, and the disk has given a permit since. That is as good as ever when the other one is heard again.
TEST(PausedMachine, AnOldPauseEndsNoNewPermit) {
    for (Ns const pause : {500 * ms, 900 * ms, 5 * s}) {
        Pair p;
        p.c.disk_fails(b, true);
        for (auto n : {a, b}) p.c.cut(n, true);
        p.run(3 * s);
        ASSERT_EQ(p.c.machine(a).resume.role, Role::alone);
        p.c.pause_machine(a);
        p.run(pause);
        p.c.wake_machine(a);
        p.run(5 * s);
        ASSERT_TRUE(p.web_on(a));
        p.c.conditions.nothing_may_stop = true;
        p.c.conditions.only_fault = "an old pause";
        p.c.hold(b, true);  // what the other one sends waits for the last seconds of that
        for (auto n : {a, b}) p.c.cut(n, false);
        p.run(1500 * ms);
        p.c.hold(b, false);
        p.run(5 * s);
        EXPECT_TRUE(p.web_on(a));
        EXPECT_EQ(p.c.machine(a).resume.role, Role::joined);
    }
}

TEST(PausedMachine, PacketsThatAreLateAreNoPause) {
    Pair p;
    p.c.conditions.late = 0.2;
    p.c.conditions.nothing_may_stop = true;
    p.c.conditions.only_fault = "late packets";
    p.run(60 * s);
    EXPECT_TRUE(p.web_on(a));
}

TEST(PausedMachine, APauseThatIsShortTakesNothingAway) {
    Pair p;
    p.c.conditions.nothing_may_stop = true;
    p.c.conditions.only_fault = "a short pause";
    p.c.pause_machine(a);
    p.run(100 * ms);
    p.c.wake_machine(a);
    p.run(5 * s);
    EXPECT_TRUE(p.web_on(a));
}

}  // namespace
