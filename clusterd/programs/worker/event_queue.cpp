#include "clusterd/programs/worker/event_queue.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace clusterd {
namespace {

// The guard expects a sign of life once a second, and every step gives one.
constexpr Duration longest_step_interval = std::chrono::milliseconds(900);
// The peer is sent the worst delay of each such window.
constexpr Duration delay_window = std::chrono::seconds(1);

}  // namespace

EventQueue::EventQueue(Loop& loop, Callbacks callbacks)
    : loop_(loop), callbacks_(std::move(callbacks)), delay_window_start_(loop.now().mono) {}

void EventQueue::start() {
    state_ = State::idle;
    dispatch(event::Tick{});
}

void EventQueue::dispatch(Event event, std::size_t offered) {
    waiting_.emplace_back(std::move(event), offered);
    if (state_ != State::idle) return;
    state_ = State::stepping;
    end_delay_window_if_due();
    while (!waiting_.empty()) {
        auto const [next, next_offered] = std::move(waiting_.front());
        waiting_.pop_front();
        if (!callbacks_.is_withheld || !callbacks_.is_withheld(next, next_offered)) callbacks_.step(next);
    }
    state_ = State::idle;
    arm_timer();
}

void EventQueue::arm_timer() {
    Instant const due = std::min(callbacks_.next_wakeup(), loop_.now().mono + longest_step_interval);
    if (timer_ && due == timer_due_) return;
    record_timer_delay(timer_due_);  // After a pause, another event may arrive before the overdue timer fires.
    timer_due_ = due;
    timer_.reset();  // If the old timer still existed, the loop would wake up for it once more.
    timer_ = loop_.at(due, [this, due] { timer_fired(due); });
}

void EventQueue::timer_fired(Instant due) {
    record_timer_delay(due);
    timer_due_ = forever;
    dispatch(event::Tick{});
}

// Any event can end a window, because the peer's heartbeats may keep arriving just before the timer would fire.
void EventQueue::end_delay_window_if_due() {
    Instant const now = loop_.now().mono;
    if (now - delay_window_start_ < delay_window) return;
    auto const worst = std::chrono::duration_cast<std::chrono::microseconds>(worst_delay_);
    delay_window_start_ = now;
    worst_delay_ = Duration{0};
    if (std::holds_alternative<event::Tick>(waiting_.back().first)) waiting_.pop_back();  // Every step handles the deadlines.
    waiting_.emplace_back(event::Measured{static_cast<std::uint32_t>(std::min<std::int64_t>(worst.count(), INT32_MAX))}, 0);
}

void EventQueue::record_timer_delay(Instant due) {
    Instant const now = loop_.now().mono;
    if (due > now) return;
    worst_delay_ = std::max(worst_delay_, now - due);
    callbacks_.timer_delayed(now - due);
}

}  // namespace clusterd
