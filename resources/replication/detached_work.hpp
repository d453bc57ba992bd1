// Work that may hang on a disk. Its thread is detached, so that not even a destructor waits for it.
#pragma once

#include <future>
#include <thread>

namespace clusterd {

// The work must own everything that it uses.
template <class Work>
auto run_detached(Work work) {
    std::packaged_task<decltype(work())()> task(std::move(work));
    auto result = task.get_future();
    std::thread(std::move(task)).detach();
    return result;
}

template <class Value>
bool has_result(std::future<Value> const& work) {
    return work.valid() && work.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
}

}  // namespace clusterd
