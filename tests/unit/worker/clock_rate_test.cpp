#include "clusterd/programs/worker/peer/clock_rate.hpp"

#include <gtest/gtest.h>

#include <cmath>

namespace {

using namespace clusterd;
using std::chrono::milliseconds;
using std::chrono::seconds;

// Heartbeats of a peer whose clock runs `permille` faster, for so many seconds; each takes up to 3 ms, some 80.
struct Line {
    void run(double permille, int for_seconds, Duration step = Duration{0}) {
        peer = peer + step;
        for (int i = 0; i < for_seconds * 20; ++i) {
            now = now + milliseconds(50);
            peer = peer + Duration(std::llround(50e6 * (1 + permille / 1000)));
            ++beats;
            rate.heard(incarnation, peer, now + milliseconds(beats % 17 == 0 ? 80 : beats % 4));
        }
    }
    ClockRate rate;
    Incarnation incarnation = 7;
    Instant now{1'000'000'000}, peer{55'000'000'000};
    int beats = 0;
};

TEST(ClockRate, OfEqualClocksIsZeroWhateverTheNetworkDoes) {
    Line line;
    line.run(0, 30);
    EXPECT_FALSE(line.rate.permille()) << "not yet";
    line.run(0, 60);
    ASSERT_TRUE(line.rate.permille());
    EXPECT_NEAR(*line.rate.permille(), 0, 0.2);
}

TEST(ClockRate, OfAClockThatIsSlewedIsSeen) {
    for (double const permille : {-80.0, -2.0, 5.0, 83.0}) {
        Line line;
        line.run(permille, 100);
        ASSERT_TRUE(line.rate.permille());
        EXPECT_NEAR(*line.rate.permille(), permille, std::abs(permille) / 10 + 0.2);
    }
}

TEST(ClockRate, OfAMachineThatWasPausedOnceIsZero) {
    Line line;
    line.run(0, 45);
    line.run(0, 45, seconds(-5));
    ASSERT_TRUE(line.rate.permille());
    EXPECT_NEAR(*line.rate.permille(), 0, 0.2);
}

TEST(ClockRate, BeginsAnewWithAnotherIncarnation) {
    Line line;
    line.run(5, 100);
    line.incarnation = 8;
    line.run(5, 5);
    EXPECT_FALSE(line.rate.permille());
}

}  // namespace
