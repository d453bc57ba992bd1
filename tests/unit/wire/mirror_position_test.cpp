// Which position a half of a mirror must have reached.
#include "clusterd/features/data/model/messages/mirror_position.hpp"

#include <gtest/gtest.h>

namespace clusterd {
namespace {

constexpr MirrorPosition early_position{1 << 20, 10}, middle_position{2 << 20, 20}, late_position{1 << 20, 30};

TEST(MirrorPosition, AHalfWithoutAHistoryNeedsNone) {
    EXPECT_EQ(required_position({}, {}).offset, 0);
}

TEST(MirrorPosition, EitherNodesMemoryCounts) {
    MirrorMemory const restored{"r0", early_position, early_position}, current{"r0", middle_position, middle_position};
    EXPECT_EQ(required_position(restored, current), middle_position);
    EXPECT_EQ(required_position(current, restored), middle_position);
}

TEST(MirrorPosition, AStandbyThatWasAwayNeedsOnlyWhatItHad) {
    EXPECT_EQ(required_position({"r0", middle_position, middle_position}, {"r0", late_position, middle_position, 20, 30}),
              middle_position);
}

TEST(MirrorPosition, ALostAnswerIsNoBreakInTheHistory) {
    EXPECT_EQ(required_position({"r0", middle_position, middle_position}, {"r0", late_position, early_position, 10, 20}),
              middle_position);
}

TEST(MirrorPosition, ANewerHalfIsKeptFromAPeerThatWentOnFromABackup) {
    MirrorMemory const peer{"r0", late_position, early_position, 10, 30};
    EXPECT_EQ(required_position({"r0", middle_position, middle_position}, peer), unreachable_position(30));
    MirrorMemory const erased{"r0", {0, 31}};
    EXPECT_EQ(required_position(erased, peer).offset, 0);
}

}  // namespace
}  // namespace clusterd
