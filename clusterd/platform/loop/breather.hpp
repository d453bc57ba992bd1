// Keeps a real-time thread of the worker alive through a long burst of work. Called between two pieces of it, by the loop, the I/O threads and a step with thousands of effects.
//
// The kernel kills a process whose real-time thread runs for 200 ms without sleeping (RLIMIT_RTTIME, getrlimit(2); main.cpp sets it). That is meant for
// a bug, but thousands of resources that move take longer, too. So such a thread sleeps for a moment now and then. One piece that never ends is killed as
// before, and so is a burst that never does.
#pragma once

#include <algorithm>
#include <chrono>
#include <ctime>
#include <thread>
#include <utility>

namespace clusterd {

class Breather {
public:
    // `longest_burst`: how much longer it may have worked than rested.
    explicit Breather(std::chrono::nanoseconds longest_burst = std::chrono::seconds(30)) : longest_burst_(longest_burst) {}

    void between_work() {
        using namespace std::chrono_literals;
        auto const now = time_of(CLOCK_MONOTONIC);
        if (now - looked_ < 20ms) return;  // the thread's own clock costs a system call
        auto const passed = now - std::exchange(looked_, now);
        auto const used = time_of(CLOCK_THREAD_CPUTIME_ID), worked = used - std::exchange(used_, used);
        burst_ = std::max(0ns, burst_ + worked - (passed - worked));
        // A long burst leaves a fifth of the processor to others. The machine may have no second one.
        auto const rest = burst_ > 250ms ? std::min<std::chrono::nanoseconds>(worked / 4, 25ms) : 200us;
        if (worked >= 5ms && burst_ <= longest_burst_) std::this_thread::sleep_for(rest);
    }

private:
    static std::chrono::nanoseconds time_of(clockid_t clock) {
        timespec t{};
        clock_gettime(clock, &t);
        return std::chrono::seconds(t.tv_sec) + std::chrono::nanoseconds(t.tv_nsec);
    }

    std::chrono::nanoseconds longest_burst_, looked_{}, used_{}, burst_{};
};

}  // namespace clusterd
