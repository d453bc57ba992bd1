#include "clusterd/programs/console/api/console.hpp"

#include "clusterd/programs/console/access/request_checks.hpp"
#include "clusterd/programs/console/api/json.hpp"
#include "clusterd/programs/console/api/session_routes.hpp"

#include <unistd.h>
#include <algorithm>

namespace clusterd::console {
namespace {

constexpr std::size_t largest_plain_body = 4U << 10U;
constexpr std::size_t largest_configuration_body = 6U << 20U;  // A configuration has at most 4 MiB, and JSON adds escapes.

void add_default_header(HttpResponse& response, std::string const& name, char const* value) {
    auto const has_name = [&name](auto const& header) { return header.first == name; };
    if (std::none_of(response.headers.begin(), response.headers.end(), has_name)) response.headers.emplace_back(name, value);
}

// A parsed value needs far more memory than its text, and no request has more than a few.
bool has_few_values(std::string_view body) {
    std::size_t commas = 0;
    bool in_text = false;
    for (std::size_t index = 0; index < body.size(); ++index) {
        if (in_text && body[index] == '\\')
            ++index;
        else if (body[index] == '"')
            in_text = !in_text;
        else if (!in_text && body[index] == ',')
            ++commas;
    }
    return commas <= 64;
}

}  // namespace

Console::Console(Cluster& cluster, Assets assets, ConsoleSettings settings)
    : cluster_(cluster),
      cluster_name_(std::move(settings.cluster_name)),
      assets_(std::move(assets)),
      host_names_(std::move(settings.host_names)),
      logins_(cluster, std::move(settings.login)),
      routes_(std::make_unique<SessionRoutes>(cluster, logins_, std::move(settings.peer_url), std::move(settings.fleet))) {
    char name[256] = "";
    if (gethostname(name, sizeof name - 1) == 0) host_names_.emplace_back(name);
}

Console::~Console() = default;

bool Console::serves(HttpRequest const& request) const {
    return request.target.starts_with("/console/") || assets_.serves(path_of(request.target));
}

std::size_t Console::body_limit(HttpRequest const& head) {
    std::string_view const path = path_of(head.target);
    bool const takes_configuration = path.starts_with("/console/config/") || path == "/console/operations";
    // Without a session, the page must still get the 401 for a configuration of a usual size.
    if (takes_configuration) return logins_.session_of(head) ? largest_configuration_body : 16 * largest_plain_body;
    return largest_plain_body;
}

HttpResponse Console::respond(HttpRequest const& request) {
    HttpResponse response = checked_response(request);
    add_default_header(response, "Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'");
    add_default_header(response, "Cache-Control", "no-store");
    add_default_header(response, "Referrer-Policy", "same-origin");
    add_default_header(response, "Cross-Origin-Opener-Policy", "same-origin");
    add_default_header(response, "Cross-Origin-Resource-Policy", "same-origin");
    return response;
}

// Visitors without a session cause at most one request to the daemon at a time, and none once the name is known.
std::string Console::cluster_name() {
    std::unique_lock const lock(name_mutex_, std::try_to_lock);
    if (!lock) return {};
    if (cluster_name_.empty()) cluster_name_ = text_member(parse_json(cluster_.get({}, "/v1/status").body), "cluster");
    return cluster_name_;
}

HttpResponse Console::checked_response(HttpRequest const& request) {
    if (!is_own_host(request, host_names_))
        return error_response(
            421, "forbidden",
            "the console does not respond to this host name. Use the node's address, or add the name with --host");
    std::string_view const path = path_of(request.target);
    // A link on another site, such as the peer's console, may open the page. The page contains no data.
    if (assets_.serves(path) && (request.method == "GET" || request.method == "HEAD"))
        return assets_.response(path, request.accept_encoding);
    if (!path.starts_with("/console/")) return error_response(404, "not-found", "there is no such page");
    if (is_cross_site(request)) return error_response(403, "forbidden", "requests from other sites are refused");
    if (request.method != "GET" && request.method != "POST") return error_response(405, "bad-request", "use GET or POST");
    if (request.method == "POST" && !has_json_body(request))
        return error_response(415, "bad-request", "the request needs the header Content-Type: application/json");
    if (!has_few_values(request.body)) return error_response(400, "bad-request", "the request's body has too many values");

    if (path == "/console/login" && request.method == "GET") {
        auto const methods = logins_.methods_for(request);
        return {.body = json::serialize(json::object{{"methods", json::array(methods.begin(), methods.end())},
                                                     {"cluster", cluster_name()},
                                                     {"manual", assets_.serves("/manual/index.html")}})};
    }
    if (path == "/console/login") {
        auto login = logins_.log_in(request);
        if (auto* const refusal = std::get_if<HttpResponse>(&login)) return std::move(*refusal);
        return routes_->welcome(request, std::get<std::string>(login));
    }
    auto session = logins_.session_of(request);
    if (!session) return error_response(401, "login-required", "you are not logged in, or your session has expired");
    if (auto refusal = logins_.confirm_password(request, session->identity)) return std::move(*refusal);
    HttpResponse response = routes_->respond(request, *session);
    response.authenticated = true;
    return response;
}

}  // namespace clusterd::console
