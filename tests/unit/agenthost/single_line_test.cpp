#include "clusterd/programs/agent/single_line.hpp"

#include <gtest/gtest.h>

namespace clusterd {
namespace {

TEST(SingleLine, LinesOfAProgramAreJoinedBySpaces) {
    EXPECT_EQ(on_single_line("Bad magic number\r\n/dev/sdb: \n\n    e2fsck -b 8193\n"),
              "Bad magic number /dev/sdb: e2fsck -b 8193");
    EXPECT_EQ(on_single_line(""), "");
}

}  // namespace
}  // namespace clusterd
