// The status calls the quorum disk slow while it is slow, and not for ever after one slow request.
#include "tests/unit/core/pair.hpp"

#include <gtest/gtest.h>

namespace {

using namespace clusterd;
using namespace clusterd::sim;

TEST(SlowDiskStatus, EndsOnAJoinedNodeWhenTheDiskIsFastAgain) {
    Pair pair;
    auto const state = [&] { return pair.c.machine(b).node->status({pair.c.clock(b), 0, 0}).quorum.state; };
    pair.c.conditions.disk[1].io = {150 * ms, 150 * ms};
    for (auto node : {a, b}) pair.c.cut(node, true);
    pair.run(1500 * ms);
    EXPECT_EQ(state(), QuorumState::slow);

    for (auto node : {a, b}) pair.c.cut(node, false);
    pair.c.conditions.disk[1].io = {2 * ms, 2 * ms};
    pair.run(5 * s);
    ASSERT_EQ(pair.c.machine(b).resume.role, Role::joined);
    EXPECT_EQ(state(), QuorumState::ok);
}

}  // namespace
