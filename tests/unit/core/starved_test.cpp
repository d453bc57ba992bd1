// A node whose processor, disk or store is slow: both nodes tell the operator. Two whole nodes, simulated.
#include "tests/unit/core/pair.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace {

using namespace clusterd;
using namespace clusterd::sim;
using std::chrono::milliseconds;
using testing::Contains;
using testing::HasSubstr;
using testing::Not;

struct Watched : Pair {
    Status status(NodeIndex n) { return c.machine(n).node->status({c.clock(n), 0, 0}); }
    void waited(NodeIndex n, std::uint32_t us) {  // as the shell measures it once a second
        (void)c.machine(n).node->step({c.clock(n), 0, 0}, event::Measured{us});
        run(200 * ms);
    }
};

TEST(Starved, BothNodesTellWhoHadToWaitForTheProcessor) {
    Watched p;
    p.waited(b, 170'300);
    for (auto n : {a, b}) {
        EXPECT_EQ(p.status(n).nodes[1].scheduling_delay, std::chrono::microseconds(170'300));
        EXPECT_THAT(p.status(n).warnings, Contains(HasSubstr("clusterd on beta had to wait 170 ms for the processor")));
    }
    p.waited(b, 900);
    for (auto n : {a, b}) EXPECT_THAT(p.status(n).warnings, Not(Contains(HasSubstr("for the processor"))));
}

// A joined pair only reads the disk, once a second: that counts as well.
TEST(Starved, BothNodesTellHowSlowTheDiskIsForEach) {
    Watched p;
    p.c.conditions.disk[1].io = {40 * ms, 40 * ms};
    p.run(3 * s);
    for (auto n : {a, b}) {
        EXPECT_LT(p.status(n).nodes[0].disk_latency, milliseconds(10));
        EXPECT_GE(p.status(n).nodes[1].disk_latency, milliseconds(39));
    }
}

TEST(Starved, OfANodeThatIsNotHeardNothingIsTold) {
    Watched p;
    p.c.power_cut(b);
    p.run(5 * s);
    EXPECT_LT(p.status(a).nodes[1].scheduling_delay.count(), 0);
    EXPECT_LT(p.status(a).nodes[1].disk_latency.count(), 0);
}

// Also what an older clusterd does with a decision that it can't read.
TEST(Starved, TheLeaderTellsWhatItsPeerDoesNotStore) {
    Watched p;
    NodeIndex const leader = p.leader();
    p.c.conditions.fsync = {10 * ms, 10 * ms};
    p.c.command(leader, {"1", Verb::offline, "web"});
    p.run(5 * ms);
    p.c.conditions.fsync = {60 * s, 60 * s};  // the leader's own is under way already
    p.run(5 * s);
    EXPECT_THAT(p.status(leader).warnings, Contains(HasSubstr("has not stored the cluster state update")));
    EXPECT_EQ(p.status(leader).permit, PermitSource::joined);
    p.c.conditions.fsync = {10 * ms, 10 * ms};
    p.run(60 * s);
    EXPECT_THAT(p.status(leader).warnings, Not(Contains(HasSubstr("has not stored"))));
    EXPECT_EQ(p.c.memory.commands.at("1").outcome, Outcome::done);
}

TEST(Starved, ItsPeerIsNotBlamedForItsOwnStore) {
    Watched p;
    NodeIndex const leader = p.leader();
    p.c.conditions.fsync = {60 * s, 60 * s};
    p.c.command(leader, {"1", Verb::offline, "web"});
    p.run(5 * s);
    EXPECT_THAT(p.status(leader).warnings, Not(Contains(HasSubstr("has not stored"))));
}

}  // namespace
