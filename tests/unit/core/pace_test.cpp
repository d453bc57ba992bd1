// How often two nodes wake up for their heartbeats: one keeps the pace, the other one answers.
#include "clusterd/core/membership/membership.hpp"
#include "tests/unit/core/pair.hpp"

#include <gtest/gtest.h>

#include <optional>

namespace {

using namespace clusterd;
using namespace std::chrono_literals;

constexpr Duration way = 200us;  // of a packet

Now at_moment(Instant t) {
    return {t, 0, 0};
}

struct Side {
    explicit Side(NodeIndex n, Instant began) : membership({n, at(n) + 1u, 0, false}, {}, at_moment(began)) {}
    Membership membership;
    int by_itself = 0, sent = 0;  // wake-ups for nothing but its own heartbeat; heartbeats
    Instant last;
    Duration longest{0};                                  // from one heartbeat to the next
    std::optional<std::pair<Instant, Heartbeat>> coming;  // to it
};

struct Exchange {
    explicit Exchange(Duration apart) : now{Instant{} + 1h}, a(NodeIndex::a, now), b(NodeIndex::b, now + apart) {}

    void step(Side& side, Side& peer, std::optional<Heartbeat> const& heard) {
        Effects out;
        if (heard)
            side.membership.on_heartbeat(at_moment(now), *heard, out);
        else
            side.membership.advance(at_moment(now), out);
        for (auto const& effect : out)
            if (auto const* beat = std::get_if<effect::SendHeartbeat>(&effect)) {
                if (side.sent++ > 0) side.longest = std::max(side.longest, now - side.last);
                side.last = now;
                if (!heard) ++side.by_itself;
                if (!(side.membership.incarnation() == deaf_to)) peer.coming = {now + way, beat->heartbeat};
            }
    }
    void run(Duration time) {
        for (Instant const end = now + time; now < end;) {
            Instant next = end;
            for (Side* side : {&a, &b}) {
                next = std::min(next, std::max(now, side->membership.next_wakeup(at_moment(now))));
                if (side->coming) next = std::min(next, side->coming->first);
            }
            now = next;
            for (auto [side, peer] : {std::pair{&a, &b}, std::pair{&b, &a}}) {
                if (side->coming && side->coming->first <= now)
                    step(*side, *peer, std::exchange(side->coming, {})->second);
                else if (side->membership.next_wakeup(at_moment(now)) <= now)
                    step(*side, *peer, {});
            }
        }
    }
    void count_anew() {
        for (Side* side : {&a, &b}) side->by_itself = side->sent = 0, side->longest = 0ms;
    }

    Instant now;
    Incarnation deaf_to = 0;  // whose heartbeats are lost
    Side a, b;
};

TEST(Pace, OneNodeKeepsItAndTheOtherOneAnswers) {
    for (Duration apart : {1ms, 10ms, 24ms, 25ms, 26ms, 40ms, 49ms}) {
        Exchange both(apart);
        both.run(1s);
        both.count_anew();
        both.run(10s);
        SCOPED_TRACE(apart.count());
        EXPECT_NEAR(both.a.sent, 200, 2);
        EXPECT_NEAR(both.b.sent, 200, 2);
        EXPECT_NEAR(both.a.by_itself + both.b.by_itself, 200, 2) << "wake-ups of both";
        EXPECT_LE(std::max(both.a.longest, both.b.longest), 51ms);
    }
}

TEST(Pace, WhoHearsNothingKeepsItsOwn) {
    for (Incarnation lost : {1u, 2u}) {
        Exchange both(10ms);
        both.run(1s);
        both.deaf_to = lost;
        both.count_anew();
        both.run(10s);
        EXPECT_NEAR(both.a.sent, 200, 2);
        EXPECT_NEAR(both.b.sent, 200, 2);
        EXPECT_LE(std::max(both.a.longest, both.b.longest), 63ms) << "a quarter longer, once";
    }
}

// Of five turns of its wall clock's second, each elsewhere between two heartbeats: for how many the leader wants to be woken.
int seconds_woken_for(std::size_t groups) {
    auto config = std::make_shared<Config>(*sim::config());
    for (auto& all = config->spec.groups; all.size() < groups;) all.push_back({.name = "g" + std::to_string(all.size())});
    sim::Pair pair(config);
    NodeIndex const leader = pair.leader();
    int woken = 0;
    for (int turn = 0; turn < 5; ++turn) {
        pair.c.step_wall_clock(leader, 9 * sim::ms);
        pair.run((1999 - pair.c.now_at(leader).wall_ms % 1000) * sim::ms);
        woken += pair.c.machine(leader).node->next_wakeup() <= pair.c.clock(leader) + 2ms;
    }
    return woken;
}

TEST(Pace, ManyGroupsArePlannedBetweenHeartbeatsAndFewCostNoWakeUp) {
    EXPECT_EQ(seconds_woken_for(100), 5);
    EXPECT_LE(seconds_woken_for(99), 1) << "one may meet a heartbeat";
}

}  // namespace
