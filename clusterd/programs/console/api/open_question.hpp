// The question that a procedure waits on. One thread asks, and a request on another thread answers.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

namespace clusterd::console {

class OpenQuestion {
public:
    // Returns the new question's number. An answer is accepted from now on.
    std::int64_t open() {
        std::lock_guard const lock(mutex_);
        is_open_ = true;
        answer_.reset();
        return ++number_;
    }

    // There is no value if the user has cancelled, or has not answered in time. `is_withdrawn` is called twice a second.
    std::optional<std::string> await_answer(std::chrono::milliseconds limit, std::function<bool()> const& is_withdrawn) {
        std::unique_lock lock(mutex_);
        auto const end = std::chrono::steady_clock::now() + limit;
        while (is_open_ && std::chrono::steady_clock::now() < end && !is_withdrawn())
            answered_.wait_for(lock, std::chrono::milliseconds(500));
        is_open_ = false;
        return std::exchange(answer_, std::nullopt);
    }

    // The number keeps a second click, or a second tab, from answering a question that the user has not read.
    bool answer(std::int64_t number, std::optional<std::string> text) {
        std::lock_guard const lock(mutex_);
        if (!is_open_ || number != number_) return false;
        answer_ = std::move(text);
        is_open_ = false;
        answered_.notify_all();
        return true;
    }

private:
    std::mutex mutex_;
    std::condition_variable answered_;
    std::int64_t number_ = 0;
    bool is_open_ = false;
    std::optional<std::string> answer_;
};

}  // namespace clusterd::console
