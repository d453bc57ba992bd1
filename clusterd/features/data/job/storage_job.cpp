#include "clusterd/features/data/job/crawl_meter.hpp"
#include "clusterd/features/data/job/jobs.hpp"
#include "clusterd/features/data/job/storage_probes.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/device_name.hpp"
#include "config/resource_types/data_layout.hpp"

#include <poll.h>
#include <sys/eventfd.h>
#include <array>
#include <condition_variable>
#include <list>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration storage_glance_interval = std::chrono::seconds(1);
constexpr Duration storage_test_interval = std::chrono::seconds(30);
// One more write does not disturb a disk that has this many in a second.
constexpr std::uint64_t busy_disk_writes = 25;
constexpr Duration busy_test_interval = std::chrono::seconds(5);

// It lives until the process exits.
class PlaceWatch {
public:
    PlaceWatch(StoragePlace place, int news) : place_(std::move(place)), news_(news) {
        std::thread([this] {
            for (;;) probe();
        }).detach();
    }

    void request_test() {
        std::lock_guard const lock(mutex_);
        test_due_ = long_ago;
        wake_.notify_one();
    }

    void sample(Instant now) {
        std::lock_guard const lock(mutex_);
        DiskCounters const before = std::exchange(counters_, read_disk_counters(location_.disk));
        meter_.sample(now, counters_, probe_began_);
        crawl_.sample(now, location_.disk_of_file != 0 ? read_disk_counters(location_.disk_of_file) : counters_);
        if (counters_.writes >= before.writes + busy_disk_writes) test_due_ = std::min(test_due_, now + busy_test_interval);
        if (meter_.waiting_since() <= now - storage_glance_interval || counters_.complaints != before.complaints)
            test_due_ = long_ago;
    }

    StorageState const& state() {
        std::lock_guard const lock(mutex_);
        bool const is_stalled = (meter_.is_stalled() || crawl_.is_crawling()) && !location_.path.empty();
        StorageFault const fault = std::max(storage_fault_of(error_), is_stalled ? StorageFault::stalled : StorageFault::none);
        if (std::exchange(state_.fault, fault) != fault) {
            state_.since_ns = (fault == StorageFault::stalled ? meter_.waiting_since() : boot_now()).ns;
            state_.path = location_.path;
            state_.device = os::device_name(location_.disk_of_file != 0 ? location_.disk_of_file : location_.disk);
            state_.error = std::generic_category().message(error_);
        }
        state_.crawls = fault == StorageFault::stalled && crawl_.is_crawling();
        if (state_.crawls) state_.since_ns = std::min(state_.since_ns, crawl_.since().ns);
        if (!place_.shared_device.empty() && meter_.is_stalled()) {  // Only the time of a full stall counts against it.
            state_.crawls = false;
            state_.since_ns = meter_.waiting_since().ns;
        }
        state_.lacks_inodes = lacks_inodes_;
        state_.tested_ns = tested_.ns;
        state_.test_took_ns = test_took_.count();
        return state_;
    }

private:
    // Only this thread changes `location_` and `error_`, so it reads them without the lock.
    void probe() {
        std::unique_lock lock(mutex_);
        wake_.wait_for(lock, storage_glance_interval, [this] { return test_due_ == long_ago; });
        Instant const began = probe_began_ = boot_now();
        bool const is_test = began >= test_due_ || test_has_failed_;
        if (is_test) test_due_ = began + storage_test_interval;
        lock.unlock();
        if (is_test) relocate();
        int const error = find_error(is_test);
        bool const lacks_inodes = error == ENOSPC && has_no_free_inode(location_.path);
        lock.lock();
        probe_began_ = forever;
        lacks_inodes_ = lacks_inodes;
        if (is_test) tested_ = began;
        if (is_test) test_took_ = boot_now() - began;
        if (std::exchange(error_, error) != error || is_test) ::eventfd_write(news_, 1);
    }

    void relocate() {
        StorageLocation found = locate_storage(place_, location_);
        std::lock_guard const lock(mutex_);
        location_ = std::move(found);
    }

    int find_error(bool is_test) {
        test_has_failed_ = false;
        if (location_.path.empty()) return 0;
        if (!place_.shared_device.empty()) {
            if (is_test) test_block_device(location_.path);
            return 0;
        }
        bool const is_directory = place_.drbd.empty();
        // A frozen machine still reads its mirror's disk. This waits for the thaw, so that no check blames the application.
        if (!is_directory) glance_at_directory(std::string(data_directory), false);
        int const seen = is_directory ? glance_at_directory(location_.path, error_ == ENOSPC) : 0;
        if (!is_test) return seen;
        int const tested = is_directory ? test_directory(location_.path) : test_block_device(location_.path);
        test_has_failed_ = storage_fault_of(tested) != StorageFault::none;
        return storage_fault_of(tested) > storage_fault_of(seen) ? tested : seen;
    }

    StoragePlace const place_;
    int const news_;
    bool test_has_failed_ = false;
    StorageState state_;

    std::mutex mutex_;  // It guards the members below.
    std::condition_variable wake_;
    StorageLocation location_{place_.directory};
    DiskCounters counters_;
    StallMeter meter_;
    CrawlMeter crawl_;
    Instant test_due_ = long_ago, probe_began_ = forever, tested_ = long_ago;
    Duration test_took_{};
    int error_ = 0;
    bool lacks_inodes_ = false;
};

}  // namespace

void run_storage_job(JobChannel& channel) {
    auto const asked = parse_storage(channel.receive());
    int const news = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (!asked || news < 0) return;
    std::list<PlaceWatch> watches;
    for (StoragePlace const& place : asked->places) watches.emplace_back(place, news);
    std::array<pollfd, 2> inputs{{{channel.fd(), POLLIN, 0}, {news, POLLIN, 0}}};
    std::vector<StorageState> told;
    for (Instant next_sample = boot_now();; ::poll(inputs.data(), inputs.size(), ms_left(next_sample))) {
        eventfd_t ignored = 0;
        ::eventfd_read(news, &ignored);
        while (channel.try_receive())
            for (PlaceWatch& watch : watches) watch.request_test();
        if (Instant const now = boot_now(); now >= next_sample) {
            next_sample = now + storage_glance_interval;
            for (PlaceWatch& watch : watches) watch.sample(now);
        }
        std::vector<StorageState> states;
        for (PlaceWatch& watch : watches) states.push_back(watch.state());
        if (std::exchange(told, states) != states) channel.send(storage_json({.states = std::move(states)}));
    }
}

}  // namespace clusterd
