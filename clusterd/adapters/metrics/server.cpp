// See server.hpp.
#include "clusterd/adapters/metrics/server.hpp"

#include "clusterd/platform/loop/io_thread.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/http.hpp>

#include <fcntl.h>
#include <tuple>
#include <utility>

namespace clusterd::metrics {

namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;
using asio::ip::tcp;
using boost::system::error_code;

constexpr int most_connections = 32;
constexpr auto patience = std::chrono::seconds(10);  // for a request, for the text, for reading the answer: each
constexpr std::uint32_t header_bytes = 8 * 1024;

// Lives as long as the thread does. What waits in `io` ends with it, so that refers to this without owning it.
struct Shared : std::enable_shared_from_this<Shared> {
    int connections = 0;
    Server::Page page;  // by way of the loop
    std::function<void(std::string target, std::function<void(unsigned, std::string)> reader)> check;  // If set, it replaces `page`.
    asio::io_context io{1};
    tcp::acceptor acceptor{io};
    asio::steady_timer pause{io};
};

class Connection : public std::enable_shared_from_this<Connection> {
public:
    Connection(Shared& shared, tcp::socket socket) : shared_(shared), stream_(std::move(socket)), waiting_(shared.io) { ++shared_.connections; }
    ~Connection() { --shared_.connections; }

    void read() {
        parser_.header_limit(header_bytes);
        parser_.body_limit(0);
        stream_.expires_after(patience);
        http::async_read(stream_, buffer_, parser_, [self = shared_from_this()](error_code failed, std::size_t) {
            if (!failed) self->asked();
        });
    }

private:
    void asked() {
        std::string_view const target(parser_.get().target().data(), parser_.get().target().size());
        if (shared_.check) return check(std::string(target));
        if (target.substr(0, target.find('?')) != "/metrics") return answer(http::status::not_found, "not found: the only path is /metrics\n");
        if (parser_.get().method() != http::verb::get) return answer(http::status::method_not_allowed, "/metrics supports only GET\n");
        waiting_.expires_after(patience);
        waiting_.async_wait([self = shared_from_this()](error_code cancelled) {
            if (!cancelled) self->answer(http::status::service_unavailable, "clusterd is too busy to report metrics\n");
        });
        shared_.page([there = shared_.weak_from_this(), weak = weak_from_this()](Server::Text text) {
            if (auto const shared = there.lock())
                asio::post(shared->io, [weak, text = std::move(text)] {
                    if (auto const self = weak.lock(); self && self->waiting_.cancel() > 0) self->answer(http::status::ok, *text);
                });
        });
    }
    void check(std::string target) {
        http::verb const method = parser_.get().method();
        if (method != http::verb::get && method != http::verb::head && method != http::verb::options)
            return answer(http::status::method_not_allowed, R"({"error": "only GET, HEAD and OPTIONS are supported"})");
        waiting_.expires_after(patience);
        waiting_.async_wait([self = shared_from_this()](error_code cancelled) {
            if (!cancelled) self->answer(http::status::service_unavailable, "");
        });
        shared_.check(std::move(target), [there = shared_.weak_from_this(), weak = weak_from_this()](unsigned status, std::string body) {
            if (auto const shared = there.lock())
                asio::post(shared->io, [weak, status, body = std::move(body)] {
                    if (auto const self = weak.lock(); self && self->waiting_.cancel() > 0) self->answer(http::int_to_status(status), body);
                });
        });
    }
    void answer(http::status status, std::string body) {
        answer_.result(status);
        answer_.version(11);
        answer_.set(http::field::content_type, status == http::status::ok ? "text/plain; version=0.0.4; charset=utf-8" : "text/plain; charset=utf-8");
        if (shared_.check) answer_.set(http::field::content_type, "application/json");
        if (shared_.check && (parser_.get().method() == http::verb::head || parser_.get().method() == http::verb::options)) body.clear();
        answer_.body() = std::move(body);
        answer_.keep_alive(false);
        answer_.prepare_payload();
        stream_.expires_after(patience);
        http::async_write(stream_, answer_, [self = shared_from_this()](error_code, std::size_t) {
            error_code ignored;
            self->stream_.socket().shutdown(tcp::socket::shutdown_send, ignored);
        });
    }

    Shared& shared_;
    beast::tcp_stream stream_;
    asio::steady_timer waiting_;
    beast::flat_buffer buffer_{2 * header_bytes};
    http::request_parser<http::empty_body> parser_;
    http::response<http::string_body> answer_;
};

void accept(Shared& shared) {
    shared.acceptor.async_accept([&shared](error_code failed, tcp::socket socket) {
        if (failed == asio::error::operation_aborted) return;
        if (!failed) {
            if (shared.connections < most_connections) std::make_shared<Connection>(shared, std::move(socket))->read();
            return accept(shared);
        }
        shared.pause.expires_after(std::chrono::milliseconds(100));  // no descriptors are left
        shared.pause.async_wait([&shared](error_code cancelled) {
            if (!cancelled) accept(shared);
        });
    });
}

error_code listen_on(tcp::acceptor& acceptor, tcp::endpoint const& where) {
    error_code failed;
    if (acceptor.open(where.protocol(), failed)) return failed;
    fcntl(acceptor.native_handle(), F_SETFD, FD_CLOEXEC);
    acceptor.set_option(tcp::acceptor::reuse_address(true), failed);
    if (!acceptor.bind(where, failed)) acceptor.listen(64, failed);
    return failed;
}

}  // namespace

struct Server::Impl {
    explicit Impl(Loop& loop) : thread("metrics-port", loop) {}
    std::shared_ptr<Shared> shared = std::make_shared<Shared>();
    IoThread thread;
    std::uint16_t port = 0;
};

Server::Server(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Server::~Server() { impl_->shared->io.stop(); }
std::uint16_t Server::port() const { return impl_->port; }

Result<std::unique_ptr<Server>> Server::open(Loop& loop, std::string const& address, std::uint16_t port, Page page) {
    auto impl = std::make_unique<Impl>(loop);
    auto const& shared = impl->shared;
    auto const refused = [&](error_code failed) { return Error{"metrics can't be served on " + address + " port " + std::to_string(port) + ": " + failed.message()}; };
    error_code failed;
    tcp::endpoint const where(asio::ip::make_address(address, failed), port);
    if (!failed) failed = listen_on(shared->acceptor, where);
    if (failed) return refused(failed);
    impl->port = shared->acceptor.local_endpoint().port();
    shared->page = [back = impl->thread.back(), page = std::move(page)](std::function<void(Text)> reader) { back->post([page, reader = std::move(reader)] { page(reader); }); };
    accept(*shared);
    impl->thread.run([shared] { shared->io.run(); });
    return std::unique_ptr<Server>(new Server(std::move(impl)));
}

Result<std::unique_ptr<Server>> Server::open_for_checks(Loop& loop, std::uint16_t port, Check check) {
    auto impl = std::make_unique<Impl>(loop);
    auto const& shared = impl->shared;
    error_code failed = listen_on(shared->acceptor, {tcp::v6(), port});
    if (!shared->acceptor.is_open()) failed = listen_on(shared->acceptor, {tcp::v4(), port});
    if (failed) return Error{failed.message()};
    impl->port = shared->acceptor.local_endpoint().port();
    shared->check = [back = impl->thread.back(), check = std::move(check)](std::string target, std::function<void(unsigned, std::string)> reader) {
        back->post([check, target = std::move(target), reader = std::move(reader)] { std::apply(reader, check(target)); });
    };
    accept(*shared);
    impl->thread.run([shared] { shared->io.run(); });
    return std::unique_ptr<Server>(new Server(std::move(impl)));
}

}  // namespace clusterd::metrics
