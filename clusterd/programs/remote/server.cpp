// Boost.Beast over Boost.Asio's TLS; one coroutine a connection, all on one thread. Coroutines take their parameters by value (docs/internals/decisions/0014-openssl.md).
#include "clusterd/programs/remote/server.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/beast/core.hpp>
#include <boost/beast/http.hpp>
#include <boost/beast/ssl.hpp>

#include <openssl/x509_vfy.h>
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <list>
#include <stdexcept>

namespace clusterd::remote {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;
namespace ssl = asio::ssl;
using Local = asio::local::stream_protocol;
using Stream = beast::ssl_stream<beast::tcp_stream>;
using namespace std::chrono_literals;

constexpr int most_clients = 16;  // of the 64 that the daemon serves
constexpr std::size_t most_strangers = 64;
constexpr auto handshake_time = 10s, idle_time = 60s;
constexpr auto answer_time = 80s;  // the daemon lets a request wait for 60 s
constexpr std::uint64_t largest_request = 64 * 1024, largest_answer = 16 * 1024 * 1024;

// What can stand in a header and in the history.
std::string common_name(SSL* connection) {
    std::unique_ptr<X509, void (*)(X509*)> const certificate(SSL_get1_peer_certificate(connection), X509_free);
    char name[128] = "";
    int const length = certificate ? X509_NAME_get_text_by_NID(X509_get_subject_name(certificate.get()), NID_commonName, name, sizeof name) : 0;
    std::string out(name, static_cast<std::size_t>(std::max(length, 0)));  // with what stands behind a NUL
    std::replace_if(out.begin(), out.end(), [](char c) { return c < 0x20 || c == 0x7f; }, '?');  // and whatever isn't ASCII
    return out;
}

http::response<http::string_body> failure(http::status status, std::string const& why) {
    http::response<http::string_body> answer(status, 11);
    answer.set(http::field::content_type, "application/json");
    answer.body() = "{\"error\":\"" + why + "\"}";
    answer.prepare_payload();
    return answer;
}

// A connection for each request: the daemon lets go of idle ones, and `as` belongs to the request.
asio::awaitable<http::response<http::string_body>> ask_daemon(std::string socket, http::request<http::string_body> request) {
    beast::basic_stream<Local> daemon(co_await asio::this_coro::executor);
    daemon.expires_after(answer_time);
    beast::flat_buffer buffer;
    http::response_parser<http::string_body> parser;
    parser.body_limit(largest_answer);
    co_await daemon.async_connect(Local::endpoint(socket), asio::use_awaitable);
    co_await http::async_write(daemon, request, asio::use_awaitable);
    co_await http::async_read(daemon, buffer, parser, asio::use_awaitable);
    co_return parser.release();
}

asio::awaitable<http::response<http::string_body>> answer_to(std::string socket, std::string as, http::request<http::string_body> asked) {
    http::request<http::string_body> passed(asked.method(), asked.target(), 11);
    passed.set(http::field::host, "clusterd");
    passed.set("Clusterd-As", as);
    passed.keep_alive(false);
    passed.body() = std::move(asked.body());
    passed.prepare_payload();
    boost::system::error_code failed;
    try {
        co_return co_await ask_daemon(std::move(socket), std::move(passed));
    } catch (boost::system::system_error const& e) {
        failed = e.code();
    }
    co_return failure(http::status::bad_gateway, "clusterd-remote gets no response from the daemon on its node (" + failed.message() + "). Check that clusterd is running there");
}

struct Connections {
    int clients = 0;                          // have shown their certificate
    std::list<beast::tcp_stream*> strangers;  // haven't yet: anybody who reaches the port, so they mustn't take a client's place
};

asio::awaitable<void> shake_hands(Stream& stream, std::shared_ptr<Connections> open) {
    auto* const line = &beast::get_lowest_layer(stream);
    open->strangers.push_back(line);
    std::shared_ptr<void> const known(nullptr, [open, line](void*) { open->strangers.remove(line); });
    line->expires_after(handshake_time);
    co_await stream.async_handshake(ssl::stream_base::server, asio::use_awaitable);
}

asio::awaitable<void> serve(Stream stream, std::shared_ptr<Settings const> settings, std::shared_ptr<Connections> open) {
    co_await shake_hands(stream, open);
    if (open->clients >= most_clients) co_return;
    ++open->clients;
    std::shared_ptr<void> const counted(nullptr, [open](void*) { --open->clients; });
    std::string const name = common_name(stream.native_handle());
    bool const operates = std::find(settings->operators.begin(), settings->operators.end(), name) != settings->operators.end();
    std::string const as = (operates ? "operate " : "look ") + name;
    beast::flat_buffer buffer;
    for (bool again = true; again;) {
        http::request_parser<http::string_body> parser;
        parser.header_limit(8 * 1024);
        parser.body_limit(largest_request);
        beast::get_lowest_layer(stream).expires_after(idle_time);
        co_await http::async_read(stream, buffer, parser, asio::use_awaitable);
        again = parser.get().keep_alive();
        beast::get_lowest_layer(stream).expires_never();  // ask_daemon has its own end
        auto answer = co_await answer_to(settings->socket, as, parser.release());
        answer.keep_alive(again);
        beast::get_lowest_layer(stream).expires_after(idle_time);
        co_await http::async_write(stream, answer, asio::use_awaitable);
    }
    co_await stream.async_shutdown(asio::use_awaitable);
}

asio::awaitable<void> accept_all(asio::ip::tcp::acceptor* acceptor, ssl::context* context, std::shared_ptr<Settings const> settings) {
    auto const open = std::make_shared<Connections>();
    auto const executor = co_await asio::this_coro::executor;
    asio::steady_timer pause(executor);
    while (true) {
        auto [failed, socket] = co_await acceptor->async_accept(asio::as_tuple(asio::use_awaitable));
        if (failed == asio::error::operation_aborted) co_return;
        if (failed) {  // out of descriptors: a little later, instead of a loop that eats the processor
            pause.expires_after(100ms);
            co_await pause.async_wait(asio::use_awaitable);
            continue;
        }
        if (open->strangers.size() >= most_strangers) {
            auto* const oldest = open->strangers.front();
            open->strangers.pop_front();
            oldest->close();
        }
        // What ends a connection (no certificate, an unknown one, silence) concerns that client alone.
        asio::co_spawn(executor, serve(Stream(beast::tcp_stream(std::move(socket)), *context), settings, open), asio::detached);
    }
}

template <class Load>
void load(std::string const& file, char const* what, Load call) {
    boost::system::error_code failed;
    call(failed);
    if (failed) throw std::runtime_error(std::string(what) + " " + file + " can't be used: " + failed.message());
}

ssl::context tls(Settings const& s) {
    ssl::context context(ssl::context::tls_server);
    context.set_options(ssl::context::no_tlsv1 | ssl::context::no_tlsv1_1);
    load(s.certificate, "the certificate", [&](auto& failed) { context.use_certificate_chain_file(s.certificate, failed); });
    load(s.key, "the key", [&](auto& failed) { context.use_private_key_file(s.key, ssl::context::pem, failed); });
    load(s.clients_ca, "the clients' CA certificate", [&](auto& failed) { context.load_verify_file(s.clients_ca, failed); });
    context.set_verify_mode(ssl::verify_peer | ssl::verify_fail_if_no_peer_cert);
    // Each connection proves itself anew: a session that is resumed would outlive a revocation.
    SSL_CTX_set_session_cache_mode(context.native_handle(), SSL_SESS_CACHE_OFF);
    SSL_CTX_set_options(context.native_handle(), SSL_OP_NO_TICKET);
    if (s.revoked.empty()) return context;
    X509_STORE* const store = SSL_CTX_get_cert_store(context.native_handle());
    X509_LOOKUP* const lookup = X509_STORE_add_lookup(store, X509_LOOKUP_file());
    if (lookup == nullptr || X509_load_crl_file(lookup, s.revoked.c_str(), X509_FILETYPE_PEM) <= 0)
        throw std::runtime_error("the list of revoked certificates " + s.revoked + " can't be used: a CRL in PEM is expected");
    X509_STORE_set_flags(store, X509_V_FLAG_CRL_CHECK);
    return context;
}

asio::ip::tcp::endpoint endpoint_of(Settings const& s) {
    boost::system::error_code failed;
    auto const address = asio::ip::make_address(s.address, failed);
    if (failed) throw std::runtime_error("--address " + s.address + ": an IPv4 or IPv6 address is expected");
    return {address, s.port};
}

}  // namespace

struct Server::Impl {
    explicit Impl(Settings s) : settings(std::make_shared<Settings const>(std::move(s))), context(tls(*settings)), acceptor(io), signals(io, SIGTERM, SIGINT) {
        auto const endpoint = endpoint_of(*settings);
        try {
            acceptor = asio::ip::tcp::acceptor(io, endpoint);
        } catch (boost::system::system_error const& e) {
            throw std::runtime_error("can't listen on " + settings->address + " port " + std::to_string(settings->port) + ": " + e.code().message());
        }
    }
    asio::io_context io{1};
    std::shared_ptr<Settings const> settings;
    ssl::context context;
    asio::ip::tcp::acceptor acceptor;
    asio::signal_set signals;
};

Server::Server(Settings settings) : impl_(std::make_unique<Impl>(std::move(settings))) {}
Server::~Server() = default;

std::uint16_t Server::port() const { return impl_->acceptor.local_endpoint().port(); }

void Server::run() {
    impl_->signals.async_wait([this](auto, int) { impl_->io.stop(); });
    asio::co_spawn(impl_->io, accept_all(&impl_->acceptor, &impl_->context, impl_->settings), asio::detached);
    impl_->io.run();
}

}  // namespace clusterd::remote
