// The margins of the gates for each timing profile and each length of the kernel's timer tick.
#include "clusterd/adapters/gate/pace.hpp"

#include <gtest/gtest.h>

namespace clusterd::gate {
namespace {

using namespace std::chrono_literals;

TEST(GatePace, LongPermitsHaveTheFullMarginOnEveryKernel) {
    for (Duration const tick : {1ms, 4ms, 10ms}) {
        for (Duration const permit : {300ms, 1000ms, 15000ms}) {
            Pace const pace = pace_for(permit, tick);
            EXPECT_EQ(pace.margin, 15ms);
            EXPECT_EQ(pace.renew_every, permit / 4);
            EXPECT_TRUE(pace.stays_open);
        }
    }
}

TEST(GatePace, TheMarginCoversALateTickAndASlowBatch) {
    for (Duration const tick : {1ms, 4ms, 10ms}) {
        for (Duration permit = 10ms; permit < 400ms; permit += 1ms) {
            Duration const margin = pace_for(permit, tick).margin;
            EXPECT_GE(margin, tick + margin / 3);
        }
    }
}

TEST(GatePace, TheProfileUltraNeeds250TicksASecond) {
    EXPECT_TRUE(pace_for(30ms, 1ms).stays_open);
    EXPECT_TRUE(pace_for(30ms, 4ms).stays_open);
    EXPECT_FALSE(pace_for(30ms, 10ms).stays_open);
    EXPECT_FALSE(pace_for(27ms, 4ms).stays_open);
}

TEST(GatePace, ATimeoutBelowOneTickIsNeverSent) {
    EXPECT_FALSE(kernel_can_time(0, 1ms));
    EXPECT_FALSE(kernel_can_time(3, 4ms));
    EXPECT_FALSE(kernel_can_time(3, 3333us));
    EXPECT_TRUE(kernel_can_time(4, 4ms));
}

}  // namespace
}  // namespace clusterd::gate
