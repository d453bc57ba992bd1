// The server-sent events for one page. Thread-safe.
#pragma once

#include "clusterd/programs/console/access/sessions.hpp"
#include "clusterd/programs/console/http/message.hpp"

#include <mutex>
#include <string>
#include <string_view>

namespace clusterd::console {

class EventStream final : public ResponseStream {
public:
    // A page that is this far behind is disconnected. It then connects again and gets a complete status.
    static constexpr std::size_t largest_backlog = 4U << 20U;

    // The stream keeps its session in use, and ends with the session.
    EventStream(Sessions& sessions, std::string secret) : sessions_(sessions), secret_(std::move(secret)) {}

    // No value if the session has ended.
    std::optional<Session> session() const { return sessions_.find(secret_, Clock::now()); }
    void send(std::string_view event, std::string_view json);

    void on_data(std::function<void()> wake) override;
    std::optional<std::string> take(bool idle) override;

private:
    Sessions& sessions_;
    std::string const secret_;
    std::mutex mutex_;
    std::string backlog_;
    std::function<void()> wake_;
    bool ended_ = false;
};

}  // namespace clusterd::console
