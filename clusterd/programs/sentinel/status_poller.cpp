#include "clusterd/programs/sentinel/status_poller.hpp"

#include "clusterd/diagnosis/status.hpp"
#include "clusterd/platform/daemon/socket_client.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/wire/api.hpp"

#include <boost/asio/post.hpp>

#include <utility>

namespace clusterd::sentinel {
namespace {

constexpr auto status_timeout = std::chrono::seconds(5);

Result<Status> request_status(SocketClient& daemon, std::string const& path) {
    try {
        SocketResponse const response = daemon.request({"GET", "/v1/status"}, status_timeout);
        if (response.status == 200) return parse_status(response.body);
        return Error{error_of(response.body)};
    } catch (SocketFailure const& failure) {
        return Error{path + ": " + (failure.kind == SocketFailure::Kind::timed_out ? "no response within 5 s" : failure.what())};
    }
}

}  // namespace

StatusPoller::StatusPoller(boost::asio::io_context& context, std::string const& socket, Duration interval, StatusHandler handler)
    : handler_(std::move(handler)), thread_([this, &context, socket, interval] { run(context, socket, interval); }) {}

StatusPoller::~StatusPoller() {
    announce(ending_);
    thread_.join();
}

void StatusPoller::announce(std::atomic<bool>& flag) {
    std::lock_guard const lock(mutex_);
    flag = true;
    changed_.notify_all();
}

void StatusPoller::run(boost::asio::io_context& context, std::string const& socket, Duration interval) {
    auto const is_ending = [this] { return ending_.load(); };
    SocketClient daemon(socket, is_ending);
    while (!ending_) {
        Instant const requested = boot_now();
        boost::asio::post(context, [this, requested, status = request_status(daemon, socket)] {
            handler_(status, requested);
            announce(handled_);
        });
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [this] { return ending_ || handled_.exchange(false); });
        changed_.wait_for(lock, interval, is_ending);
    }
}

}  // namespace clusterd::sentinel
