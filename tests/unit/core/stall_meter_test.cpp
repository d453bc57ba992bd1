#include "clusterd/features/data/job/stall_meter.hpp"
#include "clusterd/features/data/job/crawl_meter.hpp"

#include <gtest/gtest.h>

namespace clusterd {
namespace {

// `counters` maps each second of two minutes to the disk's numbers.
template <class Counters>
bool ever_stalls(Instant probe_began, Counters const& counters) {
    StallMeter meter;
    for (std::uint64_t second = 0; second < 120 && !meter.is_stalled(); ++second)
        meter.sample(Instant{} + std::chrono::seconds(second), counters(second), probe_began);
    return meter.is_stalled();
}

TEST(StallMeter, AnIdleOrSlowDiskDoesNotStall) {
    EXPECT_FALSE(ever_stalls(forever, [](std::uint64_t) { return DiskCounters{}; }));
    EXPECT_FALSE(ever_stalls({}, [](std::uint64_t second) { return DiskCounters{.writes = second / 2, .pending_writes = 9}; }));
    EXPECT_FALSE(ever_stalls({}, [](std::uint64_t second) { return DiskCounters{.reads = second, .pending_reads = 9}; }));
}

TEST(StallMeter, OccasionalReadsDoNotHideAHang) {
    EXPECT_TRUE(ever_stalls({}, [](std::uint64_t second) { return DiskCounters{.reads = second}; }));
    EXPECT_TRUE(ever_stalls(forever, [](std::uint64_t second) { return DiskCounters{.reads = second, .pending_writes = 1}; }));
}

TEST(StallMeter, RequestsThatAreCountedAtTheirSubmissionDoNotHideAHang) {
    EXPECT_TRUE(ever_stalls(forever, [](std::uint64_t n) { return DiskCounters{.writes = n, .pending_writes = n}; }));
    EXPECT_TRUE(ever_stalls(forever, [](std::uint64_t n) { return DiskCounters{.reads = n, .pending_reads = n}; }));
    EXPECT_FALSE(ever_stalls({}, [](std::uint64_t n) { return DiskCounters{.writes = n, .pending_writes = n, .write_ms = n}; }));
}

bool crawls(std::uint64_t requests_a_second, std::uint64_t ms_each, std::uint64_t sectors_each, std::uint64_t ends_at = 60) {
    CrawlMeter meter;
    for (std::uint64_t second = 0; second < 60; ++second) {
        std::uint64_t const writes = std::min(second, ends_at) * requests_a_second;
        std::uint64_t const pending = second < ends_at ? 4 : 0;
        meter.sample(Instant{} + std::chrono::seconds(second),
                     {.writes = writes, .pending_writes = pending, .write_ms = writes * ms_each, .sectors = writes * sectors_each});
    }
    return meter.is_crawling();
}

TEST(CrawlMeter, OnlyFewSmallAndSlowRequestsAreACrawl) {
    EXPECT_TRUE(crawls(1, 1000, 8));
    EXPECT_FALSE(crawls(1, 100, 8));
    EXPECT_FALSE(crawls(50, 5000, 8));
    EXPECT_FALSE(crawls(2, 5000, 2048));
    EXPECT_FALSE(crawls(1, 1000, 8, 50));
}

TEST(StallMeter, APauseOfTheMachineIsNoStall) {
    StallMeter meter;
    meter.sample({}, {}, {});
    meter.sample(Instant{} + std::chrono::minutes(5), {}, {});
    EXPECT_FALSE(meter.is_stalled());
}

}  // namespace
}  // namespace clusterd
