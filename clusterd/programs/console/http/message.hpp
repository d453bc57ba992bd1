// HTTP requests and responses as plain values, so that only server.cpp has to include Boost.Beast.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace clusterd::console {

struct HttpRequest {
    std::string method;
    std::string target;
    std::string host;
    std::string origin;
    std::string fetch_site;  // The header Sec-Fetch-Site.
    std::string content_type;
    std::string authorization;
    std::string accept_encoding;
    std::string if_match;
    std::string if_none_match;
    std::string password;  // The header Clusterd-Password, percent-encoded.
    std::string body;

    std::string client_address;
    bool tls = false;
    bool host_in_certificate = false;             // The server's certificate is valid for `host`.
    std::optional<std::string> certificate_name;  // The common name of the client's verified certificate.
};

// The body of a response that does not end. The server calls these functions on its own thread, so they must not block.
class ResponseStream {
public:
    ResponseStream() = default;
    ResponseStream(ResponseStream const&) = delete;
    ResponseStream& operator=(ResponseStream const&) = delete;
    virtual ~ResponseStream() = default;

    // `wake` may be called from any thread when take() has something new.
    virtual void on_data(std::function<void()> wake) = 0;
    // The bytes to send now. `idle` says that nothing was sent for half a second. No value means that the stream has ended.
    virtual std::optional<std::string> take(bool idle) = 0;
};

struct HttpResponse {
    unsigned status = 200;
    std::string content_type = "application/json";
    std::string body = {};
    std::vector<std::pair<std::string, std::string>> headers = {};
    std::shared_ptr<ResponseStream> stream = {};  // If it is set, it replaces the body.
    bool authenticated = false;                   // The connection no longer has to make way for new connections.
};

class HttpService {
public:
    HttpService() = default;
    HttpService(HttpService const&) = delete;
    HttpService& operator=(HttpService const&) = delete;
    virtual ~HttpService() = default;

    // The largest body that is read for a request with these headers. It must not block.
    virtual std::size_t body_limit(HttpRequest const& head) = 0;
    // A service that is shared by several parties names the party whose credentials the request has. Each such tenant gets its own
    // share of the server (ServerLimits). It must not block.
    virtual std::string tenant_of(HttpRequest const& /*head*/) { return {}; }
    // A response that needs no thread, or no value if respond() has to be called. It must not block.
    virtual std::optional<HttpResponse> respond_at_once(HttpRequest const& /*request*/) { return std::nullopt; }
    // Each call has its own thread and may block.
    virtual HttpResponse respond(HttpRequest const& request) = 0;
};

}  // namespace clusterd::console
