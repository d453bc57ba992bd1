// Runs one piece of work at a time in a thread. Only the destructor ever waits for it, so a failover is not delayed.
#pragma once

#include <atomic>
#include <future>
#include <optional>

namespace clusterd::mariadb {

template <class Value>
class Background {
public:
    Background() = default;
    Background(Background const&) = delete;
    Background& operator=(Background const&) = delete;
    ~Background() { cancel(); }

    // It is false until take() has been called after the end of the work.
    bool is_idle() const { return !work_.valid(); }

    // The work gets a flag that asks it to end early.
    template <class Work>
    void start(Work work) {
        cancelled_ = false;
        work_ = std::async(std::launch::async, [this, work = std::move(work)] { return work(cancelled_); });
    }

    void cancel() { cancelled_ = true; }

    // Returns the result once, unless the work was cancelled.
    std::optional<Value> take() {
        if (is_idle() || work_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return std::nullopt;
        std::optional<Value> value = work_.get();
        if (cancelled_) value.reset();
        return value;
    }

private:
    std::atomic<bool> cancelled_ = false;
    std::future<Value> work_;
};

}  // namespace clusterd::mariadb
