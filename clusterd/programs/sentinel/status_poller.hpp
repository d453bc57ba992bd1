// Requests the daemon's status again and again.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/status.hpp"

#include <boost/asio/io_context.hpp>

#include <atomic>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

namespace clusterd::sentinel {

// The second argument is the time just before the request was sent.
using StatusHandler = std::function<void(Result<Status> const&, Instant)>;

// Calls `handler` on the context's thread after each request. The context must have stopped before the poller is destroyed.
class StatusPoller {
public:
    StatusPoller(boost::asio::io_context& context, std::string const& socket, Duration interval, StatusHandler handler);
    StatusPoller(StatusPoller const&) = delete;
    StatusPoller& operator=(StatusPoller const&) = delete;
    ~StatusPoller();

private:
    void run(boost::asio::io_context& context, std::string const& socket, Duration interval);
    void announce(std::atomic<bool>& flag);

    StatusHandler const handler_;
    std::mutex mutex_;
    std::condition_variable changed_;
    std::atomic<bool> handled_ = false;
    std::atomic<bool> ending_ = false;
    std::thread thread_;
};

}  // namespace clusterd::sentinel
