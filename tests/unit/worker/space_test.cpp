// When a filesystem counts as nearly full.
#include "clusterd/features/data/duty/space_duty.hpp"

#include <gtest/gtest.h>

namespace clusterd {
namespace {

Shortage shortage_in_mib(std::int64_t free, std::int64_t total, bool reported = false) {
    return shortage_of({.total_bytes = total << 20, .free_bytes = free << 20}, reported);
}

TEST(Space, TheLimitIsATenthOfASmallFilesystemAndAHundredthOfALargeOne) {
    EXPECT_EQ(shortage_in_mib(99, 1000), Shortage::bytes);
    EXPECT_EQ(shortage_in_mib(101, 1000), Shortage::none);
    EXPECT_EQ(shortage_in_mib(2000, 100'000), Shortage::bytes);
    EXPECT_EQ(shortage_in_mib(2100, 100'000), Shortage::none);
    EXPECT_EQ(shortage_in_mib(9000, 1'000'000), Shortage::bytes);
}

TEST(Space, AWarningEndsOnlyWithAMargin) {
    EXPECT_EQ(shortage_in_mib(110, 1000, true), Shortage::bytes);
    EXPECT_EQ(shortage_in_mib(130, 1000, true), Shortage::none);
}

TEST(Space, InodesRunOutToo) {
    EXPECT_EQ(shortage_of({.total_bytes = 100, .free_bytes = 90, .total_inodes = 1000, .free_inodes = 19}, false),
              Shortage::inodes);
}

}  // namespace
}  // namespace clusterd
