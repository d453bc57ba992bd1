#include "clusterd/core/model/text.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>

namespace clusterd {
namespace {

TEST(Text, TrimRemovesOnlyTheGivenCharactersFromTheEnds) {
    EXPECT_EQ(trim(" \ta b\r\n"), "a b");
    EXPECT_EQ(trim(" \n "), "");
    EXPECT_EQ(trim(""), "");
    EXPECT_EQ(trim("/ a/", "/"), " a");
    EXPECT_EQ(trim_end(" a "), " a");
    EXPECT_EQ(trim_end("  "), "");
}

TEST(Text, LinesKeepEmptyLinesAndCarriageReturns) {
    EXPECT_THAT(split_lines("a\r\n\nb"), testing::ElementsAre("a\r", "", "b"));
    EXPECT_THAT(split_lines("a\n"), testing::ElementsAre("a"));
    EXPECT_THAT(split_lines(""), testing::IsEmpty());
}

TEST(Text, HexadecimalHasAFixedWidth) {
    EXPECT_EQ(hex_text(std::array<std::uint8_t, 3>{0x00, 0x0a, 0xff}), "000aff");
    EXPECT_EQ(hex_text(std::uint64_t{0x0123456789abcdef}), "0123456789abcdef");
}

}  // namespace
}  // namespace clusterd
