#include "clusterd/programs/sentinel/status_poller.hpp"

#include "clusterd/diagnosis/status.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/wire/api.hpp"

#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>

#include <memory>
#include <optional>

namespace clusterd::sentinel {
namespace {

namespace http = boost::beast::http;

constexpr std::string_view status_request = "GET /v1/status HTTP/1.1\r\nHost: clusterd\r\n\r\n";
constexpr std::uint64_t largest_status = 16U << 20U;
constexpr auto status_timeout = std::chrono::seconds(5);

// The connection stays open from one request to the next.
class StatusPoller : public std::enable_shared_from_this<StatusPoller> {
public:
    StatusPoller(boost::asio::io_context& context, std::string path, Duration interval, StatusHandler handler)
        : path_(std::move(path)), interval_(interval), handler_(std::move(handler)), socket_(context), timer_(context) {}

    void request() {
        requested_ = boot_now();
        timer_.expires_after(status_timeout);
        timer_.async_wait([self = shared_from_this()](auto const& cancelled) {
            if (!cancelled) self->disconnect();
        });
        if (socket_.is_open()) return send();
        socket_.async_connect({path_},
                              [self = shared_from_this()](auto const& error) { error ? self->fail(error) : self->send(); });
    }

private:
    void send() {
        boost::system::error_code error;
        socket_.send(boost::asio::buffer(status_request), 0, error);  // No earlier request is unread, so this cannot block.
        if (error) return fail(error);
        parser_.emplace().body_limit(largest_status);
        http::async_read(socket_, buffer_, *parser_, [self = shared_from_this()](auto const& failure, std::size_t /*size*/) {
            failure ? self->fail(failure) : self->take_response();
        });
    }

    void take_response() {
        auto const response = parser_.value().release();
        if (!response.keep_alive()) disconnect();
        if (response.result() == http::status::ok) return finish(parse_status(response.body()));
        finish(Error{error_of(response.body())});
    }

    void disconnect() {
        boost::system::error_code ignored;
        socket_.close(ignored);
    }

    void fail(boost::system::error_code const& error) {
        disconnect();
        bool const timed_out = error == boost::asio::error::operation_aborted;
        finish(Error{path_ + ": " + (timed_out ? "no response within 5 s" : error.message())});
    }

    void finish(Result<Status> const& status) {
        buffer_.clear();
        handler_(status, requested_);
        timer_.expires_after(interval_);
        timer_.async_wait([self = shared_from_this()](auto const& /*cancelled*/) { self->request(); });
    }

    std::string path_;
    Duration interval_;
    StatusHandler handler_;
    boost::asio::local::stream_protocol::socket socket_;
    boost::asio::steady_timer timer_;
    boost::beast::flat_buffer buffer_;
    std::optional<http::response_parser<http::string_body>> parser_;
    Instant requested_ = long_ago;
};

}  // namespace

void poll_status(boost::asio::io_context& context, std::string socket, Duration interval, StatusHandler handler) {
    std::make_shared<StatusPoller>(context, std::move(socket), interval, std::move(handler))->request();
}

}  // namespace clusterd::sentinel
