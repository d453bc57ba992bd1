#include "clusterd/duties/withheld_event.hpp"

#include <utility>

namespace clusterd {

struct WithheldEvent::Entry {
    WithheldEvents& all;
    Event event;
    std::function<void(Event)> pass_on;
    Loop::HandlePtr deadline = {};
};

void WithheldEvent::release() const {
    if (is_pending()) release_as(Event(entry_.lock()->event));
}

void WithheldEvent::release_as(Event altered) const {
    if (!is_pending()) return;
    auto const pass_on = std::move(entry_.lock()->pass_on);
    settle();
    pass_on(std::move(altered));
}

void WithheldEvent::settle() const {
    if (auto const entry = entry_.lock()) entry->all.pending_.remove(entry);
}

WithheldEvent WithheldEvents::add(Event event, std::function<void(Event)> pass_on, Duration longest,
                                  std::function<void()> last_call) {
    using Entry = WithheldEvent::Entry;
    auto const& entry = pending_.emplace_back(std::make_shared<Entry>(Entry{*this, std::move(event), std::move(pass_on)}));
    WithheldEvent handle(entry);
    entry->deadline = loop_.at(loop_.now().mono + longest, [handle, last_call = std::move(last_call)] {
        auto const [own_handle, own_call] = std::pair(handle, last_call);  // The event's end destroys this timer.
        if (own_call) own_call();
        own_handle.release();
    });
    return handle;
}

}  // namespace clusterd
