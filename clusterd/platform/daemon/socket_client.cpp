#include "clusterd/platform/daemon/socket_client.hpp"

#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <system_error>
#include <utility>

namespace clusterd {
namespace {

namespace http = boost::beast::http;
using Parser = http::response_parser<http::string_body>;
using Kind = SocketFailure::Kind;

constexpr std::uint64_t largest_response = 16U << 20U;

[[noreturn]] void throw_unreachable(int error) {
    throw SocketFailure(Kind::unreachable, std::generic_category().message(error), error);
}

struct Waiter {
    // A signal ends the wait. One that arrives just before the wait is seen after `longest_ms`.
    void wait(int fd, short events, int longest_ms = 100) const {
        if (interrupted && interrupted()) throw SocketFailure(Kind::interrupted, "interrupted");
        auto const left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now()).count();
        pollfd watched{fd, events, 0};
        int const ready = poll(&watched, 1, static_cast<int>(std::clamp<std::int64_t>(left, 0, longest_ms)));
        if (ready <= 0 && left <= 0) throw SocketFailure(Kind::timed_out, "timed out");
    }

    std::chrono::steady_clock::time_point deadline;
    std::function<bool()> const& interrupted;
};

UniqueFd connect_to(std::string const& path, Waiter const& waiter) {
    UniqueFd connection(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    if (!connection) throw_unreachable(errno);
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    if (path.size() >= sizeof address.sun_path) throw_unreachable(ENAMETOOLONG);
    path.copy(address.sun_path, path.size());
    while (connect(connection.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0) {
        if (errno != EAGAIN && errno != EINTR) throw_unreachable(errno);
        waiter.wait(-1, 0, 20);  // The daemon's backlog is full, and no event says when there is room.
    }
    return connection;
}

bool is_still_open(UniqueFd const& connection) {
    char byte = 0;
    return connection && recv(connection.get(), &byte, 1, MSG_PEEK) < 0 && errno == EAGAIN;
}

// The daemon may refuse a request before it has read all of it. Its response then says why, so an error is ignored here.
void send_request(int fd, std::string_view text, Waiter const& waiter) {
    while (!text.empty()) {
        ssize_t const sent = send(fd, text.data(), text.size(), MSG_NOSIGNAL);
        if (sent >= 0)
            text.remove_prefix(static_cast<std::size_t>(sent));
        else if (errno == EAGAIN || errno == EINTR)
            waiter.wait(fd, POLLOUT);
        else
            return;
    }
}

// Returns false at the end of the stream.
bool receive_more(int fd, std::string& bytes, Waiter const& waiter) {
    std::array<char, 65536> block{};
    for (;;) {
        ssize_t const received = recv(fd, block.data(), block.size(), 0);
        if (received >= 0) {
            bytes.append(block.data(), static_cast<std::size_t>(received));
            return received > 0;
        }
        if (errno != EAGAIN && errno != EINTR) throw_unreachable(errno);
        waiter.wait(fd, POLLIN);
    }
}

void read_response(int fd, Parser& parser, Waiter const& waiter) {
    std::string unparsed;
    while (!parser.is_done()) {
        boost::system::error_code error = http::error::need_more;
        if (!unparsed.empty()) {
            error = {};
            unparsed.erase(0, parser.put(boost::asio::buffer(unparsed), error));
        }
        if (error == http::error::need_more) {
            if (receive_more(fd, unparsed, waiter)) continue;
            error = http::error::end_of_stream;
            if (parser.got_some()) parser.put_eof(error);
        }
        if (error) throw SocketFailure(error == http::error::body_limit ? Kind::too_large : Kind::unreachable, error.message());
    }
}

}  // namespace

SocketResponse SocketClient::request(SocketRequest const& request, Duration timeout) {
    Waiter const waiter{std::chrono::steady_clock::now() + timeout, interrupted_};
    UniqueFd connection = std::exchange(idle_connection_, UniqueFd());
    if (!is_still_open(connection)) connection = connect_to(path_, waiter);

    std::string text = request.method + " " + request.target + " HTTP/1.1\r\nHost: clusterd\r\n";
    if (request.as) text += "Clusterd-As: " + *request.as + "\r\n";
    auto const is_control = [](unsigned char byte) { return byte < 0x20 || byte == 0x7f; };
    if (!request.user.empty() && std::ranges::none_of(request.user, is_control)) text += "Clusterd-User: " + request.user + "\r\n";
    text += "Content-Type: application/json\r\nContent-Length: " + std::to_string(request.body.size()) + "\r\n\r\n" + request.body;
    send_request(connection.get(), text, waiter);

    Parser parser;
    parser.body_limit(largest_response);
    parser.skip(request.method == "HEAD");
    read_response(connection.get(), parser, waiter);
    auto& message = parser.get();
    if (message.keep_alive()) idle_connection_ = std::move(connection);
    return {message.result_int(), std::string(message[http::field::content_type]), std::move(message.body())};
}

}  // namespace clusterd
