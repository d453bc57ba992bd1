#include "clusterd/features/data/duty/copies/directory_use.hpp"

#include <gtest/gtest.h>

#include <random>

namespace clusterd::copying {
namespace {

using std::chrono::seconds;

struct CopiedDirectoryUse : testing::Test {
    static constexpr Duration limit = seconds(30);

    DirectoryUse::Reply reply() {
        answer.reset();
        return [this](LeaseAnswer const& given) { answer = given; };
    }
    void note(CopyNews news, bool is_closed = false, Duration age = {}) {
        use.take(facts, {.news = news, .serial = serial, .is_closed = is_closed, .at_ns = (facts.now - age).ns});
        use.advance(facts);
    }
    void pass(Duration time) {
        facts.now = facts.now + time;
        use.advance(facts);
    }
    void commit_mark() {
        facts.peer_mark = "mark" + std::to_string(marks);
        use.advance(facts);
    }
    void start(bool was_handed_over) {
        use.begin(++serial, reply());
        note(CopyNews::prepared, was_handed_over);
    }
    void stop() {
        use.finish(facts, ++serial, {.remaining_ms = 1, .patience_ms = 10'000}, reply());
        use.advance(facts);
    }

    CopyFacts facts{.now = Instant{} + seconds(1000), .has_permit = true, .has_peer = true, .is_owner = true};
    std::int64_t serial = 0;
    int marks = 0;
    std::vector<std::string> withdrawn;
    std::optional<LeaseAnswer> answer;
    DirectoryUse use{limit,
                     {[this](std::string const&) { return "mark" + std::to_string(++marks); },
                      [this](std::string const& mark) { withdrawn.push_back(mark); }}};
};

TEST_F(CopiedDirectoryUse, AHandoverStartsWithoutAMark) {
    start(true);
    EXPECT_EQ(answer.value().lease_ms, to_ms(limit));
    EXPECT_EQ(marks, 0);
}

TEST_F(CopiedDirectoryUse, AFailoverStartsOnlyAfterItsMark) {
    facts.has_peer = false;
    start(true);
    EXPECT_FALSE(answer);
    commit_mark();
    EXPECT_EQ(answer.value().error, "");
}

TEST_F(CopiedDirectoryUse, AStopWaitsForAMomentThatBeganAfterIt) {
    start(true);
    stop();
    use.take(facts, {.news = CopyNews::sent, .serial = serial - 1, .is_closed = true, .at_ns = facts.now.ns});
    note(CopyNews::sent, false);
    EXPECT_FALSE(answer);
    note(CopyNews::sent, true);
    EXPECT_TRUE(answer);
    EXPECT_EQ(marks, 0);
}

TEST_F(CopiedDirectoryUse, AFailedLastCopyEndsOnlyWithAMark) {
    start(true);
    stop();
    note(CopyNews::failed);
    EXPECT_FALSE(answer);
    commit_mark();
    EXPECT_TRUE(answer);
}

TEST_F(CopiedDirectoryUse, AStopOnAbandonedStorageTriesTheLastCopyButNeedsNoMark) {
    start(true);
    facts.storage_is_abandoned = true;
    stop();
    EXPECT_FALSE(answer);
    note(CopyNews::failed);
    EXPECT_EQ(answer.value().error, "");
    EXPECT_EQ(marks, 0);
}

TEST_F(CopiedDirectoryUse, AStallExtendsOnlyALeaseWhoseMarkWasNotDue) {
    start(true);
    facts.stalled_since = facts.now + seconds(3);
    pass(seconds(45));
    EXPECT_EQ(use.renew(facts, {}).lease_ms, to_ms(limit / 3));
    facts.stalled_since = facts.now - seconds(3);
    EXPECT_EQ(use.renew(facts, {}).lease_ms, 0);
}

TEST_F(CopiedDirectoryUse, ASlowLastCopyLeavesTimeForTheMark) {
    start(true);
    stop();
    pass(seconds(4));
    EXPECT_EQ(marks, 0);
    pass(seconds(1));
    EXPECT_EQ(marks, 1);
}

TEST_F(CopiedDirectoryUse, AMarkThatIsBeingWithdrawnDoesNotEndAStop) {
    start(false);
    commit_mark();
    note(CopyNews::sent);
    ASSERT_EQ(withdrawn.size(), 1U);
    stop();
    EXPECT_FALSE(answer);
    commit_mark();
    EXPECT_TRUE(answer);
}

TEST_F(CopiedDirectoryUse, AStopWithoutAPeerWaitsUntilItIsRecorded) {
    start(true);
    facts.has_peer = false;
    stop();
    commit_mark();
    EXPECT_FALSE(answer);
    note(CopyNews::stopped);
    EXPECT_TRUE(answer);
}

TEST_F(CopiedDirectoryUse, AStopWithoutAPermitDoesNotWait) {
    start(true);
    facts.has_permit = false;
    stop();
    EXPECT_TRUE(answer);
}

TEST_F(CopiedDirectoryUse, ANewWorkerContinuesTheLease) {
    EXPECT_EQ(use.renew(facts, seconds(25)).lease_ms, 25'000);
    pass(seconds(14));
    EXPECT_EQ(marks, 0);
    pass(seconds(1));
    EXPECT_EQ(marks, 1);
}

// The leader takes the orders after any delay or never, and this node learns of its decisions after any delay.
TEST_F(CopiedDirectoryUse, NoLeaseOutlastsTheLimitUnlessTheLeaderHasAMark) {
    std::mt19937 random(1);
    start(true);
    Instant stored = facts.now, lease = facts.now;
    std::optional<std::string> decided;
    int taken_marks = 0, leased_steps = 0;
    for (int step = 0; step < 100'000; ++step) {
        pass(seconds(1));
        if (random() % 25 == 0) {
            Duration const age = seconds(random() % 25);
            stored = std::max(stored, facts.now - age);
            note(CopyNews::sent, false, age);
        }
        if (random() % 10 == 0 && std::exchange(taken_marks, marks) != marks) decided = "mark" + std::to_string(marks);
        if (random() % 3 == 0 && std::erase(withdrawn, decided.value_or("")) > 0) decided.reset();
        if (random() % 10 == 0) facts.peer_mark = decided;
        lease = std::max(lease, facts.now + std::chrono::milliseconds(use.renew(facts, {}).lease_ms));
        leased_steps += lease > facts.now ? 1 : 0;
        ASSERT_TRUE(lease <= facts.now || decided || facts.now - stored <= limit) << step;
    }
    EXPECT_GT(leased_steps, 50'000);
}

}  // namespace
}  // namespace clusterd::copying
