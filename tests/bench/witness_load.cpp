// Simulated pairs for tests/bench/witness. Each node is a thread that accesses the witness with clusterd's own client.
//
//   witness-load PAIRS_FILE CA_FILE
//
// Each line of PAIRS_FILE is "URL HEADER_FILE". The program prints "ready" when all nodes are connected. Each line "SECONDS ALONE"
// on standard input then starts a measurement in which ALONE pairs have lost a node. The result is one line of JSON.
#include "clusterd/adapters/quorum/admin.hpp"
#include "clusterd/adapters/quorum/witness.hpp"

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <fstream>
#include <iostream>
#include <mutex>
#include <thread>

namespace {

using namespace clusterd;
using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

struct Load {
    std::atomic<std::size_t> alone = 0;
    std::atomic<bool> begun = false;  // The nodes wait for each other, so that their requests do not slow the setup down.
    std::mutex mutex;
    std::vector<double> reads_ms, cycles_ms;
    std::size_t errors = 0;
};

template <class Value>
Value expect(Result<Value> result) {
    if (result) return std::move(*result);
    std::fprintf(stderr, "witness-load: %s\n", result.error().c_str());
    std::_Exit(1);
}

// A joined node reads the header and both slots once a second. With the default timing, a node that is alone writes its slot and
// then reads, ten times a second.
[[noreturn]] void run_node(Load& load, std::size_t pair, NodeIndex self, std::string const& url, WitnessUse const& use,
                           std::unique_ptr<DiskFile> witness) {
    BlockBuffer front(disk_front_bytes);
    BlockBuffer const slot(std::string(disk_block, 'x'));
    load.begun.wait(false);
    // The nodes' requests are spread evenly over the second.
    auto due = std::chrono::ceil<std::chrono::seconds>(Clock::now()) + (pair * 2 + at(self)) * 618'034us % 1s;
    for (auto next = Clock::time_point(due);;) {
        std::this_thread::sleep_until(next);
        bool const alone = pair < load.alone;
        auto const started = Clock::now();
        while (next <= started) next += alone ? 100ms : 1000ms;
        if (alone && self == NodeIndex::b) continue;
        bool const good = witness && (!alone || witness->write(DiskGeometry().slot(self), slot)) && witness->read(0, front);
        double const took = std::chrono::duration<double, std::milli>(Clock::now() - started).count();
        if (!good) {
            auto reopened = open_witness(url, DiskAccess::read_write, use);
            witness = reopened ? std::move(*reopened) : nullptr;
        }
        std::lock_guard const lock(load.mutex);
        if (good) (alone ? load.cycles_ms : load.reads_ms).push_back(took);
        load.errors += good ? 0 : 1;
    }
}

void print_summary(char const* name, std::vector<double>& times) {
    std::ranges::sort(times);
    auto const percentile = [&](std::size_t percent) { return times.empty() ? 0.0 : times[(times.size() - 1) * percent / 100]; };
    std::printf(R"("%s":{"count":%zu,"median":%.2f,"p99":%.2f,"max":%.2f},)", name, times.size(), percentile(50), percentile(99),
                percentile(100));
}

}  // namespace

int main(int argc, char** argv) {
    if (argc != 3) return 2;
    Load load;
    std::ifstream list(argv[1]);
    std::string url;
    WitnessSpec access;
    access.ca_file = argv[2];
    for (std::size_t pair = 0; list >> url >> access.header_file; ++pair) {
        expect(quorum_init({.path = url, .cluster = "bench", .force = {}, .uuid = {}, .access = access}));
        for (NodeIndex const self : {NodeIndex::a, NodeIndex::b}) {
            WitnessUse const use{access, self, 10s};
            auto witness = expect(open_witness(url, DiskAccess::read_write, use));
            BlockBuffer front(disk_front_bytes);
            expect(witness->read(0, front));
            std::thread(run_node, std::ref(load), pair, self, url, use, std::move(witness)).detach();
        }
    }
    load.begun = true;
    load.begun.notify_all();
    std::cout << "ready" << std::endl;
    for (std::size_t seconds = 0, alone = 0; std::cin >> seconds >> alone;) {
        load.alone = alone;
        std::unique_lock lock(load.mutex);
        load.reads_ms.clear();
        load.cycles_ms.clear();
        load.errors = 0;
        lock.unlock();
        std::this_thread::sleep_for(std::chrono::seconds(seconds));
        lock.lock();
        std::printf("{");
        print_summary("reads", load.reads_ms);
        print_summary("cycles", load.cycles_ms);
        std::printf("\"errors\":%zu}\n", load.errors);
        std::fflush(stdout);
    }
    std::_Exit(0);
}
