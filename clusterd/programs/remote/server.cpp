#include "clusterd/programs/remote/server.hpp"

#include "clusterd/programs/console/access/request_checks.hpp"
#include "clusterd/programs/console/http/server.hpp"

#include <algorithm>

namespace clusterd::remote {
namespace {

using console::error_response;

constexpr int most_api_requests = 16;  // of the 64 that the daemon serves
constexpr std::size_t largest_api_request = 64U << 10U;

}  // namespace

std::size_t Server::body_limit(console::HttpRequest const& head) {
    return console_.serves(head) ? console_.body_limit(head) : largest_api_request;
}

console::HttpResponse Server::respond(console::HttpRequest const& request) {
    if (console_.serves(request)) return console_.respond(request);
    if (!request.certificate_name)
        return error_response(401, "login-required", "the API needs a client certificate. With clusterctl, use --certificate");
    // A browser presents its certificate also for requests that another site has made it send.
    if (console::is_cross_site(request)) return error_response(403, "forbidden", "requests from other sites are refused");
    std::shared_ptr<void> const counted(nullptr, [this](void*) { --api_requests_; });
    if (++api_requests_ > most_api_requests)
        return error_response(503, "busy", "too many API requests are in progress. Try again in a moment");
    return pass_on(request, *request.certificate_name);
}

console::HttpResponse Server::pass_on(console::HttpRequest const& request, std::string const& name) const {
    bool const operates = std::find(operators_.begin(), operators_.end(), name) != operators_.end();
    auto response = console::ask_daemon(socket_, {request.method, request.target, (operates ? "operate " : "look ") + name, request.body});
    if (response) return std::move(*response);
    return error_response(502, "no-daemon",
                          "clusterd-remote gets no response from the daemon on its node (" + response.error() +
                              "). Check that clusterd is running there");
}

}  // namespace clusterd::remote
