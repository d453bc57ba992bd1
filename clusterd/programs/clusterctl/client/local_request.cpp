// See local_request.hpp.
#include "clusterd/programs/clusterctl/client/local_request.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <boost/asio/error.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>
#include <fmt/format.h>

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>

namespace clusterd::tool {

namespace {

namespace beast = boost::beast;
namespace http = beast::http;
using boost::system::error_code;
using Clock = std::chrono::steady_clock;

Stop unreachable(std::string const& socket, int error) {
    if (interrupted) return {exit_interrupted, "interrupted"};  // who tries again where there is no daemon mustn't try for ever
    if (error == EACCES || error == EPERM) {
        return {exit_refused,
                fmt::format("permission denied on {}: you need to be in group clusterd for read-only access. To operate the cluster, you need to be root or in group clusterd-admin. Run 'sudo adduser NAME GROUP', then log in again", socket)};
    }
    if (error == ENAMETOOLONG) return {exit_no_daemon, fmt::format("{}: the path of a socket must not be longer than 107 characters", socket)};
    return {exit_no_daemon, fmt::format("cannot reach the daemon at {} ({}). Check that clusterd is running: systemctl status clusterd", socket,
                                        error == 0 ? "it closed the connection" : std::strerror(error))};
}

// The web console sets CLUSTERD_AS, so that a command has only the rights of the console's user. The header can never add a right.
std::string reduced_rights_header() {
    char const* const as = std::getenv("CLUSTERD_AS");
    return as == nullptr ? "" : "Clusterd-As: " + std::string(as, std::strcspn(as, "\r\n")) + "\r\n";
}

}  // namespace

// What Beast reads from: a socket that never waits for longer than until the deadline, or an interrupt.
class LocalDaemon::Connection {
public:
    Connection(std::string const& path, Clock::time_point deadline)
        : path_(path), deadline_(deadline), fd_(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)) {
        if (!fd_) throw unreachable(path, errno);
    }
    Connection(Connection const&) = delete;
    Connection& operator=(Connection const&) = delete;

    void open() {
        sockaddr_un address{};
        address.sun_family = AF_UNIX;
        if (path_.size() >= sizeof address.sun_path) throw unreachable(path_, ENAMETOOLONG);
        std::memcpy(address.sun_path, path_.c_str(), path_.size() + 1);
        while (connect(fd_.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0) {
            if (errno != EAGAIN && errno != EINTR) throw unreachable(path_, errno);
            wait(-1, 0, 20);  // as many as can wait to be taken already do: no event tells when one more may
        }
    }

    void wait_until(Clock::time_point deadline) { deadline_ = deadline; }
    // The daemon may have ended, or closed it, since the last answer.
    bool stands() const {
        char byte = 0;
        return recv(fd_.get(), &byte, 1, MSG_PEEK | MSG_DONTWAIT) < 0 && errno == EAGAIN;
    }

    // Ends early where the daemon refuses without having read all of it: its answer says why.
    void say(std::string_view text) {
        while (!text.empty()) {
            ssize_t const n = send(fd_.get(), text.data(), text.size(), MSG_NOSIGNAL);
            if (n >= 0)
                text.remove_prefix(static_cast<std::size_t>(n));
            else if (errno == EAGAIN || errno == EINTR)
                wait(fd_.get(), POLLOUT);
            else
                return;
        }
    }

    template <class Buffers>
    std::size_t read_some(Buffers const& buffers, error_code& failed) {
        failed = {};
        boost::asio::mutable_buffer const to = *boost::asio::buffer_sequence_begin(buffers);
        for (;;) {
            ssize_t const n = recv(fd_.get(), to.data(), to.size(), 0);
            if (n > 0) return static_cast<std::size_t>(n);
            if (n == 0) return failed = boost::asio::error::eof, 0;
            if (errno != EAGAIN && errno != EINTR) return failed = error_code(errno, boost::system::system_category()), 0;
            wait(fd_.get(), POLLIN);
        }
    }
    template <class Buffers>
    std::size_t read_some(Buffers const& buffers) {  // which Beast asks for, and doesn't call here
        error_code failed;
        std::size_t const n = read_some(buffers, failed);
        return failed ? throw boost::system::system_error(failed) : n;
    }

private:
    // A signal ends poll; one that came just before it is seen a little later.
    void wait(int fd, short what, int at_most_ms = 100) {
        if (interrupted) throw Stop{exit_interrupted, "interrupted"};
        auto const left = std::chrono::ceil<std::chrono::milliseconds>(deadline_ - Clock::now()).count();
        pollfd p{fd, what, 0};
        int const found = poll(&p, 1, static_cast<int>(std::clamp<std::int64_t>(left, 0, at_most_ms)));
        if (found <= 0 && left <= 0) throw no_answer(path_);
    }

    std::string const& path_;
    Clock::time_point deadline_;
    UniqueFd const fd_;
};

LocalDaemon::LocalDaemon(std::string socket) : socket_(std::move(socket)) {}
LocalDaemon::~LocalDaemon() = default;

Reply LocalDaemon::request(std::string const& method, std::string const& path, std::string const& body, Duration patience) {
    auto const deadline = Clock::now() + patience;
    auto connection = std::move(connection_);  // only one that has had its whole answer is used again
    if (connection && connection->stands()) {
        connection->wait_until(deadline);
    } else {
        connection = std::make_unique<Connection>(socket_, deadline);
        connection->open();
    }
    connection->say(fmt::format("{} {} HTTP/1.1\r\nHost: clusterd\r\n{}Content-Type: application/json\r\nContent-Length: {}\r\n\r\n{}", method, path,
                                reduced_rights_header(), body.size(), body));

    http::response_parser<http::string_body> parser;
    parser.body_limit(largest_answer);
    error_code failed;
    beast::flat_buffer buffer;
    buffer.reserve(65536);  // what it reads at once: else 512 bytes
    http::read(*connection, buffer, parser, failed);
    if (failed == http::error::body_limit) throw answer_too_large();
    if (failed) throw unreachable(socket_, failed.category() == boost::system::system_category() ? failed.value() : 0);
    if (parser.get().keep_alive()) connection_ = std::move(connection);
    return {static_cast<long>(parser.get().result_int()), std::move(parser.get().body())};
}

}  // namespace clusterd::tool
