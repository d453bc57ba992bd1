// Passes events to the worker's step one at a time, and runs the timer that wakes the core.
//
// An event that is dispatched during a step waits until that step is complete. The queue also measures how late its timer fires,
// because a decision can be that late too.
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/platform/loop/loop.hpp"

#include <deque>
#include <functional>

namespace clusterd {

class EventQueue {
public:
    struct Callbacks {
        std::function<void(Event const&)> step;
        std::function<Instant()> next_wakeup;
        std::function<void(Duration)> timer_delayed;
        std::function<bool(Event const&, std::size_t offered)> is_withheld = {};  // If so, there is no step.
    };
    EventQueue(Loop& loop, Callbacks callbacks);

    // Events are only queued until this call, which ends with the first Tick.
    void start();
    // `offered` is the number of duties that have let the event pass already.
    void dispatch(Event event, std::size_t offered = 0);

private:
    enum class State { not_started, idle, stepping };
    void arm_timer();
    void timer_fired(Instant due);
    void end_delay_window_if_due();
    void record_timer_delay(Instant due);

    Loop& loop_;
    Callbacks callbacks_;
    State state_ = State::not_started;
    std::deque<std::pair<Event, std::size_t>> waiting_;
    Loop::HandlePtr timer_;
    Instant timer_due_ = forever;
    Instant delay_window_start_;
    Duration worst_delay_{0};
};

}  // namespace clusterd
