// See plain_http.hpp.
#include "agents/plain_http.hpp"

#include "agents/plain_http_response.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "config/text/mail_address.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>

#include <arpa/inet.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

namespace clusterd {
namespace {

// libcurl removes dot segments, fragments and empty queries, and may rewrite percent signs and characters outside ASCII.
bool curl_keeps_path(std::string_view path) {
    return has_only_letters_digits_and(path, "/-._~?&=+,:;@!$'()*") && path.find("/.") == std::string_view::npos &&
           !path.ends_with('?');
}

// libcurl rewrites other spellings of an address and international names, and some versions refuse .onion.
bool curl_keeps_host(std::string const& host) {
    if (auto const address = parse_address(host)) {
        std::array<char, INET6_ADDRSTRLEN> usual{};
        inet_ntop(address->v6 ? AF_INET6 : AF_INET, address->bytes.data(), usual.data(), usual.size());
        return host == usual.data();
    }
    return !host.empty() && host.front() >= 'a' && host.front() <= 'z' && has_only_letters_digits_and(host, "-.") &&
           !host.ends_with('.') && !host.ends_with(".onion");
}

// Many other headers replace or remove one of libcurl's own, or change how libcurl sends the request.
bool curl_keeps_header(std::string const& line) {
    auto const header = parse_header(line);
    return header && !header->second.empty() && line == header->first + ": " + header->second &&
           (header->first == "Host" || header->first.starts_with("X-"));
}

std::string host_header_of(Url const& url) {
    std::string const host = url.host.find(':') == std::string::npos ? url.host : "[" + url.host + "]";
    return url.port == 80 ? "Host: " + host : fmt::format("Host: {}:{}", host, url.port);
}

// The failures below have libcurl's wording, so that a fault looks the same in the events whichever code has sent the request.
CheckOutcome plain_connect_failure(PlainHttpRequest const& request, Health result, int error, Instant began) {
    bool const connect_was_denied = error == EADDRNOTAVAIL || error == EPERM || error == EACCES;
    if (error == EAFNOSUPPORT) result = Health::failed;  // This kernel has no IPv6, so it runs no such server either.
    if (result == Health::unknown && !connect_was_denied)
        return {result, fmt::format("the check cannot open a socket: {}", std::strerror(error))};
    return {result,
            fmt::format("Failed to connect to {} port {} after {} ms: {}", request.address, request.port, to_ms(boot_now() - began),
                        error == ETIMEDOUT ? "Timeout was reached" : "Couldn't connect to server")};
}

CheckOutcome plain_response_timeout(PlainHttpResponse const& response, Instant began) {
    auto const length = response.content_length();
    return {Health::failed,
            fmt::format("Operation timed out after {} milliseconds with {}{} bytes received", to_ms(boot_now() - began),
                        response.body_received(), length ? fmt::format(" out of {}", *length) : "")};
}

CheckOutcome plain_response_truncated(PlainHttpResponse const& response) {
    auto const length = response.content_length();
    if (!length) return {Health::failed, "transfer closed with outstanding read data remaining"};
    return {Health::failed, fmt::format("transfer closed with {} bytes remaining to read", *length - response.body_received())};
}

}  // namespace

std::optional<PlainHttpRequest> plain_http_request(Attributes const& attributes) {
    for (char const* const name : {"user", "request-header-file", "ca-file"})
        if (!attributes.text(name).empty()) return std::nullopt;
    std::string const method = attributes.text("method", "GET");
    if (method != "GET" && method != "HEAD" && method != "OPTIONS") return std::nullopt;
    auto const url = parse_url(attributes.text("url"));
    if (!url || url->scheme != "http" || url->has_login || !curl_keeps_host(url->host) || !curl_keeps_path(url->path))
        return std::nullopt;
    std::string const header = attributes.text("request-header");
    if (!header.empty() && !curl_keeps_header(header)) return std::nullopt;
    std::string const connect = attributes.text("connect");
    std::string const address = connect.empty() ? url->host : connect;
    Endpoint server = endpoint(address, url->port);
    if (!server.broken.empty()) return std::nullopt;

    bool const replaces_host = header.starts_with("Host:");
    std::string text =
        fmt::format("{} {} HTTP/1.1\r\n{}\r\nUser-Agent: clusterd\r\nAccept: */*\r\n{}\r\n", method, url->path,
                    replaces_host ? header : host_header_of(*url), header.empty() || replaces_host ? "" : header + "\r\n");
    return PlainHttpRequest{std::move(server), address, url->port, std::move(text), method == "HEAD"};
}

std::optional<CheckOutcome> check_plain_http(PlainHttpRequest const& request, HttpExpectation const& expected, Instant deadline) {
    using State = PlainHttpResponse::State;
    Instant const began = boot_now();
    Connection server(request.server);
    if (Health const opened = server.open(deadline).result; opened != Health::ok)
        return plain_connect_failure(request, opened, server.error(), began);
    if (server.say(request.text, deadline).result != Health::ok)
        return CheckOutcome{Health::failed, fmt::format("Send failure: {}", std::strerror(server.error()))};
    PlainHttpResponse response(request.is_head);
    State state = State::incomplete;
    for (std::string bytes; state == State::incomplete; bytes.clear()) {
        auto const heard = server.hear(bytes, deadline);
        if (heard == Connection::Heard::late) return plain_response_timeout(response, began);
        if (heard == Connection::Heard::error)
            return CheckOutcome{.result = Health::failed,
                                .message = fmt::format("Recv failure: {}", std::strerror(server.error())),
                                .dropped = true};
        state = heard == Connection::Heard::closed ? response.connection_closed() : response.receive(bytes);
    }
    if (state == State::empty) return CheckOutcome{.result = Health::failed, .message = "Empty reply from server", .dropped = true};
    if (state == State::truncated) return plain_response_truncated(response);
    if (state == State::unusual) return std::nullopt;
    return response.judge(expected);
}

}  // namespace clusterd
