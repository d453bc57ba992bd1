// Grants that look valid but must not renew the permit (protocol.md, "A machine that stands still").
#include "tests/unit/core/pair.hpp"

#include <gtest/gtest.h>

namespace {

using namespace clusterd;
using namespace clusterd::sim;

Heartbeat grant_for_alpha(Pair& pair) {
    Heartbeat grant;
    grant.from = b;
    grant.incarnation = pair.c.machine(b).incarnation;
    grant.sent = pair.c.clock(b);
    grant.role = Role::joined;
    grant.own = pair.c.machine(b).resume.joined_term;
    grant.echo = {pair.c.machine(a).incarnation, pair.c.clock(a)};
    return grant;
}

std::vector<effect::Permit> permits_after(Pair& pair, Heartbeat const& heartbeat) {
    std::vector<effect::Permit> permits;
    for (Effect const& effect : pair.c.machine(a).node->step(pair.c.now_at(a), event::HeartbeatReceived{heartbeat, 0})) {
        if (auto const* permit = std::get_if<effect::Permit>(&effect)) permits.push_back(*permit);
    }
    return permits;
}

TEST(StaleGrant, ACurrentGrantRenewsThePermit) {
    Pair pair;
    pair.run(ms);
    EXPECT_EQ(permits_after(pair, grant_for_alpha(pair)).size(), 1U);
}

TEST(StaleGrant, AGrantOfAnotherTermRenewsNothing) {
    Pair pair;
    pair.run(ms);
    Heartbeat grant = grant_for_alpha(pair);
    grant.own += 2;
    EXPECT_TRUE(permits_after(pair, grant).empty());
}

// The peer's clock shows that this machine was paused for 600 ms. The echoed heartbeat is therefore 600 ms older than it looks.
TEST(StaleGrant, AnEchoFromBeforeAPauseDoesNotRestoreThePermit) {
    using namespace std::chrono_literals;
    Pair pair;
    Timing const timing = config()->spec.timing;
    Heartbeat grant = grant_for_alpha(pair);
    grant.sent = grant.sent + 600ms;
    grant.echo.sent = grant.echo.sent - 2 * timing.heartbeat;
    auto const permits = permits_after(pair, grant);
    ASSERT_FALSE(permits.empty());
    EXPECT_LT(permits.back().end, pair.c.clock(a) + timing.permit - 500ms);
}

}  // namespace
