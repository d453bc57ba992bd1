// A loop whose time stands still until the test moves it.
#pragma once

#include "clusterd/platform/loop/loop.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace clusterd {

class StillLoop : public Loop {
public:
    HandlePtr on_readable(int, std::function<void()>) override { return nullptr; }
    HandlePtr on_writable(int, std::function<void()>) override { return nullptr; }
    HandlePtr at(Instant when, std::function<void()> due) override {
        auto const key = std::pair(when, ++last_);
        timers_[key] = std::move(due);
        struct Timer : Handle {
            Timer(StillLoop& l, std::pair<Instant, int> k) : loop(l), key(k) {}
            ~Timer() override { loop.timers_.erase(key); }
            StillLoop& loop;
            std::pair<Instant, int> key;
        };
        return std::make_unique<Timer>(*this, key);
    }
    void post(std::function<void()> work) override { work(); }
    Now now() const override { return {now_, 0, 0}; }
    void pass(Duration time) {
        Instant const end = now_ + time;
        while (!timers_.empty() && timers_.begin()->first.first <= end) {
            now_ = std::max(now_, timers_.begin()->first.first);
            auto const due = std::move(timers_.begin()->second);
            timers_.erase(timers_.begin());
            due();
        }
        now_ = end;
    }

private:
    Instant now_{1};
    int last_ = 0;
    std::map<std::pair<Instant, int>, std::function<void()>> timers_;
};

}  // namespace clusterd
