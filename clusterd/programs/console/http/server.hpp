// An HTTP server, with or without TLS, and the client for the daemon's socket. Sizes, times and connections are bounded.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/programs/console/http/message.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace clusterd::console {

struct TlsSettings {
    std::string certificate;
    std::string key;
    std::string clients_ca;  // If it is empty, no client is asked for a certificate.
    std::string revoked;
    bool require_client_certificate = true;
};

struct ServerLimits {
    std::size_t strangers = 64;  // Connections that have not shown any credentials yet.
    int threads = 40;            // Each thread of the console may hold one of the daemon's 64 connections.
    int threads_per_tenant = 40;
    std::size_t connections_per_tenant = 16;  // A further connection replaces the one that was idle longest.
};

class HttpServer {
public:
    // Starts to listen. Port 0 selects a free port. Throws std::runtime_error, which names the file or the address.
    HttpServer(std::string const& address, std::uint16_t port, std::optional<TlsSettings> const& tls,
               ServerLimits const& limits = {});
    ~HttpServer();
    HttpServer(HttpServer const&) = delete;
    HttpServer& operator=(HttpServer const&) = delete;

    std::uint16_t port() const;
    // Ends the process on SIGTERM or SIGINT. It does not return, because other threads may still be using the service.
    [[noreturn]] void run(HttpService& service);

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

struct DaemonRequest {
    std::string method;
    std::string target;
    std::optional<std::string> as;  // The header Clusterd-As, which reduces this process's rights for the request.
    std::string body = {};
    std::chrono::milliseconds timeout = std::chrono::seconds(80);  // The daemon lets a request wait for 60 s.
    std::string user = {};                                         // For the history.
};

// Blocks until the response is complete. The error is only the system's text.
Result<HttpResponse> ask_daemon(std::string const& socket, DaemonRequest const& request);

}  // namespace clusterd::console
