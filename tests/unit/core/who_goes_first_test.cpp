// When only the links fail, the node that serves clients wins the quorum disk (protocol.md, "Who goes first").
#include "tests/unit/core/pair.hpp"

#include <gtest/gtest.h>

namespace {

using namespace clusterd;
using namespace clusterd::sim;

void cut_links(Pair& pair, bool cut) {
    pair.c.cut(a, cut);
    pair.c.cut(b, cut);
}

// The owner's disk is a little slower than the standby's, so that the owner wins only if the standby waits.
void expect_owner_to_keep_serving(Pair& pair) {
    pair.c.conditions.disk[0].io = {10 * ms, 10 * ms};
    pair.c.conditions.disk[1].io = {2 * ms, 2 * ms};
    ASSERT_TRUE(pair.web_on(a));
    cut_links(pair, true);
    for (int step = 0; step < 300; ++step) {
        pair.run(10 * ms);
        ASSERT_TRUE(pair.web_on(a)) << "after " << 10 * step << " ms";
    }
    EXPECT_TRUE(pair.nothing_on(b));
}

// The read before a claim, which only a marked pair makes, can hide a wait that ends too early.
TEST(WhoGoesFirst, TheOwnerAlthoughTheStandbyOnceHadASlowCycle) {
    for (bool const has_marker : {true, false}) {
        auto with = std::make_shared<Config>(*config());
        with->spec.has_marker = has_marker;
        Pair pair(with);
        pair.c.conditions.disk[1].io = {400 * ms, 400 * ms};
        cut_links(pair, true);
        pair.run(1500 * ms);
        cut_links(pair, false);
        pair.run(5 * s);
        expect_owner_to_keep_serving(pair);
    }
}

TEST(WhoGoesFirst, TheOwnerAlthoughTheStandbyOnceHadASlowFsync) {
    Pair pair;
    pair.c.conditions.fsync = {800 * ms, 800 * ms};
    pair.order(a, Verb::reset, "web");
    pair.order(a, Verb::move, "web", "beta");
    pair.c.conditions.fsync = {3 * ms, 3 * ms};
    pair.order(a, Verb::move, "web", "alpha");
    expect_owner_to_keep_serving(pair);
}

}  // namespace
