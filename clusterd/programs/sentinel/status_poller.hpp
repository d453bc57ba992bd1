// Requests the daemon's status again and again.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/status.hpp"

#include <boost/asio/io_context.hpp>

#include <functional>

namespace clusterd::sentinel {

// The second argument is the time just before the request was sent.
using StatusHandler = std::function<void(Result<Status> const&, Instant)>;

// Calls `handler` on the context's thread after each request, for as long as the context runs.
void poll_status(boost::asio::io_context& context, std::string socket, Duration interval, StatusHandler handler);

}  // namespace clusterd::sentinel
