#include "clusterd/programs/console/api/event_stream.hpp"

#include "clusterd/wire/json_builder.hpp"

#include <algorithm>
#include <utility>

namespace clusterd::console {
namespace {

std::string event_text(std::string_view event, std::string_view json) {
    std::string data(json);
    // In JSON, a line break can only be white space. In the stream, it would end the event.
    std::replace(data.begin(), data.end(), '\n', ' ');
    return "event: " + std::string(event) + "\ndata: " + data + "\n\n";
}

}  // namespace

void EventStream::send(std::string_view event, std::string_view json) {
    std::lock_guard const lock(mutex_);
    if (backlog_.size() > largest_backlog) ended_ = true;
    if (ended_) return;
    backlog_ += event_text(event, json);
    if (wake_) wake_();
}

void EventStream::on_data(std::function<void()> wake) {
    std::lock_guard const lock(mutex_);
    wake_ = std::move(wake);
}

std::optional<std::string> EventStream::take(bool idle) {
    std::lock_guard const lock(mutex_);
    if (ended_) return std::nullopt;
    if (!session()) {
        ended_ = true;
        return event_text("logout", "{}");
    }
    if (!backlog_.empty() || !idle) return std::exchange(backlog_, {});
    auto const now = std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch());
    return event_text("ping", JsonObject{{"time_ms", now.count()}}.text());
}

}  // namespace clusterd::console
