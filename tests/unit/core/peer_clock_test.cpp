// The peer's clock against one's own: a standstill is told, whatever the network does, and never one that wasn't.
#include "clusterd/core/membership/peer_clock.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <vector>

namespace {

using namespace clusterd;
using namespace std::chrono_literals;

constexpr Duration tolerance = 50ms;

// Two nodes that send each other a heartbeat every 50 ms; packets take `delay`, or up to `latest`. Mine stands still from time to time.
struct Links {
    std::mt19937_64 random{1};
    Duration delay = 1ms, latest = 1ms;
    double rate = 1;  // of my clock against the true time; the peer's keeps it
    Duration stood{0};
    Duration at{0};  // true time
    Duration told{0}, most_told_at_once{0};
    PeerClock clock;
    struct Packet {
        Duration arrives;
        Instant sent, echoed;
    };
    std::vector<Packet> to_me;
    std::vector<std::pair<Duration, Instant>> to_peer;  // arrival, my send time
    Instant heard_by_peer = long_ago, last_sent = long_ago;

    Instant mine() const { return {static_cast<std::int64_t>(static_cast<double>((at - stood).count()) * rate) + 7'000'000'000}; }
    Instant peers() const { return {at.count() + 3'000'000'000'000}; }
    Duration takes() { return random() % 10 == 0 ? Duration{static_cast<std::int64_t>(random() % static_cast<std::uint64_t>(latest.count() + 1))} : delay; }

    void run(Duration by) {
        for (Duration const until = at + by; at < until; at += 5ms) {
            if (at % 50ms == 0ms) to_peer.push_back({at + takes(), last_sent = mine()});
            std::erase_if(to_peer, [&](auto const& p) { return p.first <= at && (heard_by_peer = std::max(heard_by_peer, p.second), true); });
            if (at % 50ms == 25ms) to_me.push_back({at + takes(), peers(), heard_by_peer});
            arrive();
        }
    }
    void arrive() {
        std::erase_if(to_me, [&](Packet const& p) {
            if (p.arrives > at) return false;
            Duration const lost = clock.stood_still({mine(), last_sent, p.sent, p.echoed}, tolerance, 10);
            told += lost;
            most_told_at_once = std::max(most_told_at_once, lost);
            return true;
        });
    }
    // The peer goes on; what it sends waits for me.
    void stand_still(Duration by) {
        for (Duration const until = at + by; at < until; at += 5ms) {
            if (at % 50ms == 25ms) to_me.push_back({at + takes(), peers(), heard_by_peer});
            stood += 5ms;
        }
        arrive();
    }
};

TEST(PeerClock, APauseIsToldWithTheFirstPackets) {
    for (Duration const pause : {200ms, 1000ms, 60'000ms}) {
        Links l;
        l.run(2s);
        ASSERT_EQ(l.told, 0ms);
        l.stand_still(pause);
        EXPECT_LE(l.told, pause);
        EXPECT_GE(l.told, pause - 101ms);
        l.run(10s);
        EXPECT_LE(l.told, pause) << "told once";
    }
}

// Seed 87018388. Each packet that was held up shows no more than the tolerance beyond the one before it.
TEST(PeerClock, TheLastOfAPauseIsToldToo) {
    for (Duration pause = 230ms; pause < 500ms; pause += 50ms) {
        Links l;
        l.run(2s);
        l.stand_still(pause);
        EXPECT_LE(l.told, pause);
        EXPECT_GE(l.told, pause - 35ms) << "an echo is 25 ms old here, the last packet 5";
    }
}

TEST(PeerClock, EachPauseIsTold) {
    Links l;
    for (int i = 0; i < 5; ++i) {
        l.run(1s);
        l.stand_still(500ms);
    }
    EXPECT_LE(l.told, 2500ms);
    EXPECT_GE(l.told, 2000ms);
}

// Neither what is late, nor what was late until now; nor clocks that differ as they may.
TEST(PeerClock, ANetworkNeverLooksLikeOne) {
    for (double const rate : {0.99, 1.0, 1.01})
        for (Duration const delay : {1ms, 40ms, 400ms}) {
            Links l;
            l.rate = rate;
            l.latest = 3s;
            for (int i = 0; i < 20; ++i) {
                l.delay = i % 2 == 0 ? delay : 1ms;  // congested, and then not
                l.run(10s);
            }
            EXPECT_EQ(l.told, 0ms) << rate << " " << delay.count();
        }
}

TEST(PeerClock, AShortOneIsNotWorthAWord) {
    Links l;
    l.run(1s);
    l.stand_still(40ms);
    l.run(1s);
    EXPECT_EQ(l.told, 0ms);
}

TEST(PeerClock, AnotherProcessHasAnotherClock) {
    Links l;
    l.run(1s);
    l.at += 24h;  // as if it were another machine, which is on for longer
    l.stood += 24h;
    l.clock.forget();
    l.to_me.clear();
    l.run(5s);
    EXPECT_EQ(l.told, 0ms);
}

}  // namespace
