// The common case of the `http` check without libcurl, which costs each agent host several MiB: a request without TLS, name
// resolution or secrets. The request has the same bytes as libcurl's.
#pragma once

#include "agents/http_answer.hpp"
#include "clusterd/platform/net/connection.hpp"
#include "config/attributes.hpp"

#include <optional>
#include <string>

namespace clusterd {

struct PlainHttpRequest {
    Endpoint server;
    std::string address;  // The address and the port are for messages.
    int port = 0;
    std::string text;
    bool is_head = false;
};

// The result is empty if the check's attributes need libcurl. A request may be repeated with libcurl, so it is never a POST.
std::optional<PlainHttpRequest> plain_http_request(Attributes const& attributes);

// The result is empty if the response is unusual (plain_http_response.hpp).
std::optional<CheckOutcome> check_plain_http(PlainHttpRequest const& request, HttpExpectation const& expected, Instant deadline);

}  // namespace clusterd
