// An event that a duty keeps from the core for a while.
//
// Each ends exactly once, and by its deadline: it is passed on, or the duty settles it. That does not depend on the duty, which may
// have lost its job, or its handle.
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/platform/loop/loop.hpp"

#include <functional>
#include <list>
#include <memory>

namespace clusterd {

// A handle. Any thread may copy it, but only the loop's thread may use it. Once the event has ended, its functions do nothing.
class WithheldEvent {
public:
    WithheldEvent() = default;

    bool is_pending() const { return !entry_.expired(); }
    // These pass the event on to the later duties and the core, perhaps before they return.
    void release() const;
    void release_as(Event altered) const;
    // The core never gets it, because the duty has answered it, or because something newer has made it obsolete.
    void settle() const;

private:
    friend class WithheldEvents;
    struct Entry;
    explicit WithheldEvent(std::weak_ptr<Entry> entry) : entry_(std::move(entry)) {}

    std::weak_ptr<Entry> entry_;
};

// The events that are pending.
class WithheldEvents {
public:
    explicit WithheldEvents(Loop& loop) : loop_(loop) {}
    WithheldEvents(WithheldEvents const&) = delete;
    WithheldEvents& operator=(WithheldEvents const&) = delete;

    WithheldEvent add(Event event, std::function<void(Event)> pass_on, Duration longest, std::function<void()> last_call);

private:
    friend class WithheldEvent;
    Loop& loop_;
    std::list<std::shared_ptr<WithheldEvent::Entry>> pending_;
};

// What Duty::intercept gets.
class EventOffer {
public:
    EventOffer(Event const& event, WithheldEvents& all, std::function<void(Event)> pass_on)
        : event_(event), all_(all), pass_on_(std::move(pass_on)) {}

    Event const& event() const { return event_; }
    // Call it at most once. If the event is still pending after `longest`, `last_call` may end it. Otherwise it is then released.
    WithheldEvent withhold(Duration longest, std::function<void()> last_call = {}) {
        is_taken_ = true;
        return all_.add(event_, std::move(pass_on_), longest, std::move(last_call));
    }
    bool is_taken() const { return is_taken_; }

private:
    Event const& event_;
    WithheldEvents& all_;
    std::function<void(Event)> pass_on_;
    bool is_taken_ = false;
};

}  // namespace clusterd
