// Why a primary keeps losing its replica, from a series of answers to INFO.
#include "resources/replication/redis/replica_losses.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::redis {
namespace {

class RedisLosses : public ::testing::Test {
protected:
    static constexpr std::uint64_t mib = 1U << 20U;

    // One second passes, in which the clients write this much.
    void look(std::uint64_t written, std::optional<ListedReplica> const& peer) {
        now = now + std::chrono::seconds(1);
        offset += written;
        Info const info(fmt::format("master_repl_offset:{}\nsync_full:{}\nrepl_backlog_size:{}\n", offset, full_copies, mib));
        losses.observe(now, info, peer, peer_runs, limits);
    }
    ListedReplica online(std::uint64_t silent_seconds = 0) const { return {"10.0.0.2", "6379", true, offset, silent_seconds}; }
    void fail_transfer(std::uint64_t written) {
        look(0, {});
        ++full_copies;
        look(0, ListedReplica{});
        look(written, {});
    }
    std::string cause() const { return losses.explain(now).cause; }

    ReplicationLimits limits = ReplicationLimits::of("normal 0 0 0 slave 8388608 0 0 pubsub 33554432 8388608 60", "60", "10");
    ReplicaLosses losses;
    Instant now{};
    std::uint64_t offset = 1000;
    std::uint64_t full_copies = 0;
    bool peer_runs = true;
};

TEST_F(RedisLosses, TheSecondOverflowNamesTheBufferUntilTheReplicaStays) {
    fail_transfer(9 * mib);
    EXPECT_EQ(cause(), "");
    fail_transfer(9 * mib);
    EXPECT_THAT(cause(), ::testing::HasSubstr("8 MiB ('client-output-buffer-limit replica')"));
    for (int second = 0; second <= 30; ++second) look(10, online());
    EXPECT_EQ(cause(), "");
}

TEST_F(RedisLosses, OtherFailuresBlameNoSetting) {
    for (int round = 0; round < 3; ++round) fail_transfer(mib / 2);
    EXPECT_EQ(cause(), "");
    peer_runs = false;
    for (int round = 0; round < 3; ++round) fail_transfer(9 * mib);
    EXPECT_EQ(cause(), "");
}

TEST_F(RedisLosses, FullCopiesAfterShortGapsNameTheBacklog) {
    for (int round = 0; round < 2; ++round) {
        look(10, online());
        look(2 * mib, {});
        ++full_copies;
        look(0, ListedReplica{});
    }
    EXPECT_THAT(cause(), ::testing::HasSubstr("'repl-backlog-size' is only 1 MiB"));
}

TEST_F(RedisLosses, ASilentReplicaNamesTheTimeout) {
    for (int round = 0; round < 2; ++round) {
        look(10, online(60));
        look(10, {});
    }
    EXPECT_THAT(cause(), ::testing::HasSubstr("'repl-timeout' is only 60 s"));
}

}  // namespace
}  // namespace clusterd::redis
