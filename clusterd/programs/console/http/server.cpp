// One coroutine for each connection, all on one thread. Coroutines are free functions that take their parameters by value
// (docs/internals/decisions/0014-openssl.md).
#include "clusterd/programs/console/http/server.hpp"

#include "clusterd/platform/daemon/socket_client.hpp"
#include "clusterd/programs/console/access/request_checks.hpp"
#include "clusterd/programs/console/http/counted.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core.hpp>
#include <boost/beast/http.hpp>
#include <boost/beast/ssl.hpp>

#include <openssl/x509v3.h>
#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <limits>
#include <list>
#include <map>
#include <stdexcept>
#include <thread>

namespace clusterd::console {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;
namespace ssl = asio::ssl;
using boost::system::error_code;
using Parser = http::request_parser<http::string_body>;
using namespace std::chrono_literals;

constexpr std::size_t most_clients = 128;
constexpr auto handshake_time = 10s;
constexpr auto idle_time = 60s;
constexpr auto stream_idle_time = 500ms;
constexpr std::string_view interim_response = "HTTP/1.1 100 Continue\r\n\r\n";
constexpr std::uint32_t largest_header = 8U << 10U;

struct Connection;

// One party's share of the server. All requests without a tenant count as the tenant with the empty name.
struct Tenant {
    std::list<Connection*> connections;  // The connection that was idle longest is first.
    int threads = 0;
    int large_bodies = 0;  // They are kept in memory, so only a few may arrive at once.
};

struct Shared {
    ServerLimits limits;
    HttpService* service = nullptr;
    std::size_t clients = 0;
    // Anybody who reaches the port is a stranger until a certificate or a session is shown.
    std::list<Connection*> strangers;
    int threads = 0;
    std::map<std::string, Tenant> tenants;
};

// A TCP connection with or without TLS. One type serves both, so that Beast's templates are compiled only once.
struct Connection {
    Connection(asio::ip::tcp::socket socket, ssl::context* context, Shared* owner) : tcp(std::move(socket)), shared(owner) {
        if (context != nullptr) tls.emplace(tcp, *context);
        error_code ignored;
        address = tcp.socket().remote_endpoint(ignored).address().to_string();
        shared->strangers.push_back(this);
    }
    ~Connection() {
        shared->strangers.remove(this);
        if (trusted) --shared->clients;
        if (tenant != nullptr) tenant->connections.remove(this);
    }
    Connection(Connection const&) = delete;
    Connection& operator=(Connection const&) = delete;

    void trust() {
        if (trusted || shared->clients >= most_clients) return;
        trusted = true;
        ++shared->clients;
        shared->strangers.remove(this);
    }
    void used_by(Tenant& user) {
        (tenant != nullptr ? tenant->connections : shared->strangers).remove(this);
        tenant = &user;
        user.connections.push_back(this);
        if (user.connections.size() <= shared->limits.connections_per_tenant) return;
        user.connections.front()->tcp.close();
        user.connections.pop_front();
    }
    asio::awaitable<std::size_t> read_some(asio::mutable_buffer buffer) {
        return tls ? tls->async_read_some(buffer, asio::use_awaitable) : tcp.async_read_some(buffer, asio::use_awaitable);
    }
    asio::awaitable<std::size_t> write(asio::const_buffer buffer) {
        tcp.expires_after(idle_time);
        return tls ? asio::async_write(*tls, buffer, asio::use_awaitable) : asio::async_write(tcp, buffer, asio::use_awaitable);
    }

    beast::tcp_stream tcp;
    std::optional<ssl::stream<beast::tcp_stream&>> tls;
    beast::flat_buffer received;
    Shared* shared;
    std::string address;
    Tenant* tenant = nullptr;
    bool trusted = false;
};

// Lets another thread wake a coroutine. All members are used only on the server's thread.
struct Wakeup {
    explicit Wakeup(asio::any_io_executor const& executor) : timer(executor) {}
    asio::steady_timer timer;
    bool due = false;
};

std::function<void()> waker_of(std::shared_ptr<Wakeup> const& wakeup) {
    return [executor = wakeup->timer.get_executor(), weak = std::weak_ptr(wakeup)] {
        asio::post(executor, [weak] {
            auto const waiting = weak.lock();
            if (!waiting) return;
            waiting->due = true;
            waiting->timer.cancel();
        });
    };
}

// Returns false after the timeout.
asio::awaitable<bool> wait_for_wakeup(std::shared_ptr<Wakeup> wakeup, std::chrono::milliseconds timeout) {
    if (!wakeup->due) {
        wakeup->timer.expires_after(timeout);
        co_await wakeup->timer.async_wait(asio::as_tuple(asio::use_awaitable));
    }
    co_return std::exchange(wakeup->due, false);
}

// The result is printable ASCII, so that it can be used in a header and in the event history.
std::optional<std::string> client_certificate_name(SSL* connection) {
    X509* const certificate = SSL_get0_peer_certificate(connection);
    if (certificate == nullptr || SSL_get_verify_result(connection) != X509_V_OK) return std::nullopt;
    char name[128] = "";
    int const length = X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, name, sizeof name);
    return printable_ascii({name, static_cast<std::size_t>(std::max(length, 0))});
}

HttpRequest head_of(Parser const& parser, Connection& connection) {
    auto const& message = parser.get();
    HttpRequest head;
    head.method = message.method_string();
    head.target = message.target();
    head.host = message[http::field::host];
    head.origin = message[http::field::origin];
    head.fetch_site = message["Sec-Fetch-Site"];
    head.content_type = message[http::field::content_type];
    head.authorization = message[http::field::authorization];
    head.accept_encoding = message[http::field::accept_encoding];
    head.if_match = message[http::field::if_match];
    head.if_none_match = message[http::field::if_none_match];
    head.password = message["Clusterd-Password"];
    head.client_address = connection.address;
    if (!connection.tls) return head;
    SSL* const session = connection.tls->native_handle();
    std::string const name = host_name_of(head.host);
    head.tls = true;
    head.certificate_name = client_certificate_name(session);
    head.host_in_certificate = !name.empty() && name.front() != '.' &&
                               X509_check_host(SSL_get_certificate(session), name.data(), name.size(), 0, nullptr) == 1;
    return head;
}

// Reads until the parser has the header or, with `whole`, the body too. Returns the parser's error; a network error throws.
asio::awaitable<error_code> read_into(Parser* parser, Connection* connection, bool whole) {
    auto& received = connection->received;
    while (whole ? !parser->is_done() : !parser->is_header_done()) {
        error_code error = http::error::need_more;
        if (received.size() > 0) received.consume(parser->put(received.data(), error));
        if (error && error != http::error::need_more) co_return error;
        if (!error) continue;
        if (received.size() > 2 * largest_header) co_return http::error::header_limit;
        std::size_t const size = co_await connection->read_some(received.prepare(16U << 10U));
        received.commit(size);
    }
    co_return error_code();
}

std::string header_text(HttpResponse const& response, bool keep_alive) {
    std::string text = "HTTP/1.1 " + std::to_string(response.status) + " ";
    text += std::string(http::obsolete_reason(http::int_to_status(response.status))) + "\r\n";
    text += "Content-Type: " + response.content_type + "\r\nX-Content-Type-Options: nosniff\r\n";
    for (auto const& [name, value] : response.headers) text += name + ": " + value + "\r\n";
    if (!response.stream) text += "Content-Length: " + std::to_string(response.body.size()) + "\r\n";
    return text + (keep_alive ? "\r\n" : "Connection: close\r\n\r\n");
}

HttpResponse response_or_error(HttpService& service, HttpRequest const& request) {
    try {
        return service.respond(request);
    } catch (std::exception const& error) {
        std::fprintf(stderr, "a request failed: %s\n", error.what());
        return error_response(500, "internal", "the request failed inside the server. The server's log has the cause");
    }
}

asio::awaitable<HttpResponse> respond_on_thread(Shared* shared, Tenant* tenant, HttpRequest request) {
    if (auto quick = shared->service->respond_at_once(request)) co_return std::move(*quick);
    if (shared->threads >= shared->limits.threads || tenant->threads >= shared->limits.threads_per_tenant)
        co_return error_response(503, "busy", "the server is busy. Try again in a moment");
    auto const done = std::make_shared<Wakeup>(co_await asio::this_coro::executor);
    HttpResponse response;
    std::thread worker([&response, &request, shared, wake = waker_of(done)] {
        response = response_or_error(*shared->service, request);
        wake();
    });
    Counted const of_all(shared->threads, true);
    Counted const of_tenant(tenant->threads, true);
    for (bool finished = false; !finished;) finished = co_await wait_for_wakeup(done, 1h);
    worker.join();
    co_return response;
}

asio::awaitable<void> send_stream(Connection* connection, std::shared_ptr<ResponseStream> stream) {
    auto const wakeup = std::make_shared<Wakeup>(co_await asio::this_coro::executor);
    stream->on_data(waker_of(wakeup));
    bool woken = true;
    while (auto const bytes = stream->take(!woken)) {
        if (!bytes->empty()) co_await connection->write(asio::buffer(*bytes));
        woken = co_await wait_for_wakeup(wakeup, stream_idle_time);
    }
}

HttpResponse refusal_of_malformed(error_code error, std::size_t body_limit) {
    if (error == http::error::header_limit) return error_response(431, "too-large", "the request's header is larger than 8 KiB");
    if (error != http::error::body_limit) return error_response(400, "bad-request", "this is not a valid HTTP request");
    return error_response(413, "too-large", "the request's body is larger than " + std::to_string(body_limit >> 10U) + " KiB");
}

Tenant& admit(Connection& connection, HttpRequest const& head) {
    std::string const name = connection.shared->service->tenant_of(head);
    Tenant& tenant = connection.shared->tenants[name];
    if (!name.empty()) connection.used_by(tenant);
    return tenant;
}

// Returns whether the connection stays open.
asio::awaitable<bool> serve_request(Connection* connection) {
    Parser parser;
    parser.header_limit(largest_header);
    parser.body_limit(std::numeric_limits<std::uint64_t>::max());  // The limit depends on the header.
    connection->tcp.expires_after(idle_time);
    error_code error = co_await read_into(&parser, connection, false);
    HttpRequest request;
    std::size_t limit = 0;
    if (!error) {
        request = head_of(parser, *connection);
        limit = connection->shared->service->body_limit(request);
        parser.body_limit(limit);
        if (parser.content_length().value_or(0) > limit) error = http::error::body_limit;
    }
    bool const large = !error && parser.content_length().value_or(parser.chunked() ? limit : 0) > (64U << 10U);
    Tenant& tenant = admit(*connection, request);
    Counted const body(tenant.large_bodies, large);
    bool const busy = body.exceeds(4);
    if (busy) error = asio::error::no_buffer_space;
    if (!error && !parser.is_done() && beast::iequals(parser.get()[http::field::expect], "100-continue"))
        co_await connection->write(asio::buffer(interim_response));
    if (!error) error = co_await read_into(&parser, connection, true);
    bool const wants_body = request.method != "HEAD";
    HttpResponse response;
    if (error) {
        response =
            busy ? error_response(503, "busy", "the server is busy. Try again in a moment") : refusal_of_malformed(error, limit);
    } else {
        request.body = std::move(parser.get().body());
        response = co_await respond_on_thread(connection->shared, &tenant, std::move(request));
    }
    if (response.authenticated) connection->trust();
    bool const again = !error && !response.stream && parser.keep_alive() && parser.get().version() == 11;
    std::string const text = header_text(response, again) + (wants_body ? response.body : std::string());
    co_await connection->write(asio::buffer(text));
    if (response.stream) co_await send_stream(connection, response.stream);
    co_return again;
}

// Closing a socket with unread data resets the connection, and the client would then lose the response.
asio::awaitable<void> close_gracefully(Connection* connection) {
    connection->tcp.expires_after(2s);
    if (connection->tls) co_await connection->tls->async_shutdown(asio::as_tuple(asio::use_awaitable));
    connection->tcp.socket().shutdown(asio::socket_base::shutdown_send);
    while (true) co_await connection->tcp.async_read_some(connection->received.prepare(16U << 10U), asio::use_awaitable);
}

// A browser that is given NODE:PORT speaks plain HTTP. The service never sees such a request.
asio::awaitable<void> redirect_to_tls(Connection* connection) {
    connection->tls.reset();
    Parser parser;
    parser.header_limit(largest_header);
    if (co_await read_into(&parser, connection, false)) co_return;
    std::string const host(parser.get()[http::field::host]);
    HttpResponse response = error_response(400, "bad-request", "this port needs TLS. Use https://");
    if (parser.get().method() == http::verb::get && parser.get().target() == "/" && !host_name_of(host).empty()) {
        response.status = 302;
        response.headers.emplace_back("Location", "https://" + host + "/");
    }
    std::string const text = header_text(response, false) + response.body;
    co_await connection->write(asio::buffer(text));
    co_await close_gracefully(connection);
}

// An exception ends only this connection.
asio::awaitable<void> serve(std::unique_ptr<Connection> connection) {
    connection->tcp.socket().set_option(asio::ip::tcp::no_delay(true));
    if (connection->tls) {
        connection->tcp.expires_after(handshake_time);
        auto& received = connection->received;
        received.commit(co_await connection->tcp.async_read_some(received.prepare(1), asio::use_awaitable));
        // A method begins with a capital letter, and a handshake with a control character.
        if (char const first = *static_cast<char const*>(received.data().data()); first >= 'A' && first <= 'Z')
            co_return co_await redirect_to_tls(connection.get());
        received.consume(co_await connection->tls->async_handshake(ssl::stream_base::server, received.data(), asio::use_awaitable));
        if (client_certificate_name(connection->tls->native_handle())) connection->trust();
    }
    for (bool again = true; again;) again = co_await serve_request(connection.get());
    co_await close_gracefully(connection.get());
}

// Closes the oldest connection of the address that has the most, so that one host cannot displace the others.
void close_one_stranger(std::list<Connection*>& strangers) {
    std::map<std::string_view, int> counts;
    for (Connection const* each : strangers) ++counts[each->address];
    auto const closed =
        std::ranges::max_element(strangers, {}, [&counts](Connection const* each) { return counts[each->address]; });
    (*closed)->tcp.close();
    strangers.erase(closed);
}

asio::awaitable<void> accept_all(asio::ip::tcp::acceptor* acceptor, ssl::context* context, Shared* shared) {
    auto const executor = co_await asio::this_coro::executor;
    asio::steady_timer pause(executor);
    while (true) {
        auto [failed, socket] = co_await acceptor->async_accept(asio::as_tuple(asio::use_awaitable));
        if (failed) {  // The process may be out of descriptors, and an immediate retry would only use the processor.
            pause.expires_after(100ms);
            co_await pause.async_wait(asio::use_awaitable);
            continue;
        }
        if (shared->strangers.size() >= shared->limits.strangers) close_one_stranger(shared->strangers);
        asio::co_spawn(executor, serve(std::make_unique<Connection>(std::move(socket), context, shared)), asio::detached);
    }
}

void expect_loaded(error_code const& error, char const* what, std::string const& file) {
    if (error) throw std::runtime_error(std::string(what) + " " + file + " can't be used: " + error.message());
}

void verify_clients(ssl::context& context, TlsSettings const& settings) {
    error_code error;
    context.load_verify_file(settings.clients_ca, error);
    expect_loaded(error, "the clients' CA certificate", settings.clients_ca);
    context.set_verify_mode(ssl::verify_peer | (settings.require_client_certificate ? ssl::verify_fail_if_no_peer_cert : 0));
    // With this list, a browser offers only the certificates that can succeed.
    SSL_CTX_set_client_CA_list(context.native_handle(), SSL_load_client_CA_file(settings.clients_ca.c_str()));
    if (settings.revoked.empty()) return;
    X509_STORE* const store = SSL_CTX_get_cert_store(context.native_handle());
    X509_LOOKUP* const lookup = X509_STORE_add_lookup(store, X509_LOOKUP_file());
    if (lookup == nullptr || X509_load_crl_file(lookup, settings.revoked.c_str(), X509_FILETYPE_PEM) <= 0)
        throw std::runtime_error("the list of revoked certificates " + settings.revoked +
                                 " can't be used: a CRL in PEM is expected");
    X509_STORE_set_flags(store, X509_V_FLAG_CRL_CHECK);
}

ssl::context tls_context(TlsSettings const& settings) {
    ssl::context context(ssl::context::tls_server);
    context.set_options(ssl::context::no_tlsv1 | ssl::context::no_tlsv1_1);
    error_code error;
    context.use_certificate_chain_file(settings.certificate, error);
    expect_loaded(error, "the certificate", settings.certificate);
    context.use_private_key_file(settings.key, ssl::context::pem, error);
    expect_loaded(error, "the key", settings.key);
    // A resumed TLS session would outlive the revocation of its certificate.
    SSL_CTX_set_session_cache_mode(context.native_handle(), SSL_SESS_CACHE_OFF);
    SSL_CTX_set_options(context.native_handle(), SSL_OP_NO_TICKET);
    SSL_CTX_set_num_tickets(context.native_handle(), 0);
    if (settings.require_client_certificate || !settings.clients_ca.empty()) verify_clients(context, settings);
    return context;
}

}  // namespace

struct HttpServer::Impl {
    asio::io_context io{1};
    std::optional<ssl::context> context;
    asio::ip::tcp::acceptor acceptor{io};
    asio::signal_set signals{io, SIGTERM, SIGINT};
    Shared shared;
};

HttpServer::HttpServer(std::string const& address, std::uint16_t port, std::optional<TlsSettings> const& tls,
                       ServerLimits const& limits)
    : impl_(std::make_unique<Impl>()) {
    impl_->shared.limits = limits;
    if (tls) impl_->context.emplace(tls_context(*tls));
    error_code error;
    auto const parsed = asio::ip::make_address(address, error);
    if (error) throw std::runtime_error("--address " + address + ": an IPv4 or IPv6 address is expected");
    try {
        impl_->acceptor = asio::ip::tcp::acceptor(impl_->io, {parsed, port});
    } catch (boost::system::system_error const& failure) {
        throw std::runtime_error("can't listen on " + address + " port " + std::to_string(port) + ": " + failure.code().message());
    }
}

HttpServer::~HttpServer() = default;

std::uint16_t HttpServer::port() const {
    return impl_->acceptor.local_endpoint().port();
}

void HttpServer::run(HttpService& service) {
    std::signal(SIGPIPE, SIG_IGN);
    impl_->shared.service = &service;
    impl_->signals.async_wait([this](error_code const&, int) { impl_->io.stop(); });
    ssl::context* const context = impl_->context ? &*impl_->context : nullptr;
    asio::co_spawn(impl_->io, accept_all(&impl_->acceptor, context, &impl_->shared), asio::detached);
    impl_->io.run();
    std::_Exit(0);
}

Result<HttpResponse> ask_daemon(std::string const& socket, DaemonRequest const& request) {
    if (!is_plain_word(request.method) || !is_plain_word(request.target) ||
        (request.as && printable_ascii(*request.as) != *request.as))
        return error_response(400, "bad-request", "the request's target contains a space or a character that is not ASCII");
    try {
        SocketResponse response =
            SocketClient(socket).request({request.method, request.target, request.as, request.body, request.user}, request.timeout);
        return HttpResponse{response.status, std::move(response.content_type), std::move(response.body)};
    } catch (SocketFailure const& failure) {
        return Error{failure.what()};
    }
}

}  // namespace clusterd::console
