#include "clusterd/programs/console/api/session_routes.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/programs/console/access/request_checks.hpp"
#include "clusterd/programs/console/api/action_forecast.hpp"
#include "clusterd/programs/console/api/descriptions.hpp"
#include "clusterd/programs/console/cluster/administered_cluster.hpp"
#include "clusterd/programs/console/http/counted.hpp"
#include "config/edit/edits.hpp"
#include "config/parse.hpp"

#include <algorithm>
#include <array>

namespace clusterd::console {
namespace {

HttpResponse response_of(Answer answer) {
    bool const is_json = answer.body.starts_with('{');
    return {answer.status, is_json ? "application/json" : "text/plain; charset=utf-8", std::move(answer.body)};
}

HttpResponse unknown_route() {
    return error_response(404, "not-found", "there is no such route");
}

HttpResponse bad_request(std::string const& message) {
    return error_response(400, "bad-request", message);
}

// The other end of the link that has this address, as the host of a URL.
std::string opposite_address(Spec const& spec, std::string const& address) {
    auto const& first = spec.nodes[0].links;
    auto const& second = spec.nodes[1].links;
    std::string found;
    for (std::size_t link = 0; link < std::min(first.size(), second.size()); ++link) {
        if (first[link].address == address) found = second[link].address;
        if (second[link].address == address) found = first[link].address;
    }
    return found.find(':') == std::string::npos ? found : "[" + found + "]";
}

// https://alpha.example.com:7781 becomes https://beta.example.com:7781. The address of a link becomes the peer's address
// on that link. With any other host, the peer's name stands alone.
std::string default_peer_url(std::string const& host, std::string const& node, std::string const& peer, Spec const* spec) {
    std::string const name = host_name_of(host);
    std::string const domain = name.starts_with(host_name_of(node) + ".") ? name.substr(node.size()) : "";
    std::size_t const colon = host.rfind(':');
    std::string const port = colon == std::string::npos || host.ends_with(']') ? "" : host.substr(colon);
    std::string const address = spec != nullptr ? opposite_address(*spec, name) : "";
    return "https://" + (address.empty() ? peer + domain : address) + port + "/";
}

// It changes only the text of a draft.
HttpResponse text_without(std::string const& xml, std::string const& name, bool with_dependents) {
    if (!parse_config(xml, "", Standing::counts).spec) return bad_request("Correct the errors in the editor first.");
    auto const edit = editing::with_removal(xml, name, with_dependents ? editing::Dependents::remove : editing::Dependents::keep);
    if (!edit) return bad_request(edit.error());
    return {.body =
                json::serialize(json::object{{"xml", edit->xml}, {"notes", json::array(edit->notes.begin(), edit->notes.end())}})};
}

}  // namespace

SessionRoutes::SessionRoutes(Cluster& cluster, Logins& logins, std::string peer_url, FleetPairs fleet)
    : cluster_(cluster),
      logins_(logins),
      peer_url_(std::move(peer_url)),
      config_(cluster),
      fleet_(cluster, std::move(fleet)),
      read_only_feed_(cluster),
      operator_feed_(cluster),
      operations_(cluster, config_, [this](std::string const& document) { operator_feed_.broadcast("operation", document); }) {}

HttpResponse SessionRoutes::respond(HttpRequest const& request, Session const& session) {
    Counted const in_progress(read_only_requests_, session.identity.role == Role::look);
    if (in_progress.exceeds(16)) return error_response(503, "busy", "the server is busy. Try again in a moment");
    if (request.target.starts_with("/console/v1/")) return daemon_route(request, session.identity);
    return request.method == "GET" ? get(request, session) : post(request, session.identity);
}

HttpResponse SessionRoutes::get(HttpRequest const& request, Session const& session) {
    Identity const& identity = session.identity;
    auto const path = percent_decoded(path_of(request.target));
    if (!path) return bad_request("the path has a malformed escape or a control character");
    std::string const last = path->substr(path->rfind('/') + 1);
    if (*path == "/console/session") return {.body = json::serialize(session_document(request, session))};
    if (*path == "/console/stream") return stream(request, identity);
    if (*path == "/console/types") return {.body = types_document()};
    if (*path == "/console/glossary") return {.body = glossary_document()};
    if (*path == "/console/commands") return {.body = commands_document()};
    if (*path == "/console/fleet") return {.body = fleet_.document(identity)};
    if (*path == "/console/groups/" + last) return group(last, identity);
    if (*path == "/console/why") {
        auto const name = query_parameter(request.target, "name");
        if (!name) return bad_request("the name has a malformed escape or a control character");
        return run_limited([&] { return response_of(cluster_.call(identity, {Call::Kind::why, *name})); });
    }
    // An operation's messages can quote secrets, so read-only users see only the events that the operation causes.
    bool const operates = identity.role != Role::look;
    if (*path == "/console/operations") return {.body = operates ? operations_.all() : R"({"operations":[]})"};
    if (*path != "/console/operations/" + last) return unknown_route();
    auto const operation = operates ? operations_.find(last) : std::nullopt;
    return operation ? HttpResponse{.body = *operation} : error_response(404, "not-found", "this operation is not known");
}

HttpResponse SessionRoutes::post(HttpRequest const& request, Identity const& identity) {
    std::string_view const path = path_of(request.target);
    if (path == "/console/operations") return start_operation(request, identity);
    if (std::string_view const start = "/console/operations/"; path.starts_with(start))
        return answer_question(path.substr(start.size()), request, identity);
    if (path == "/console/secrets")
        return response_of(cluster_.call(identity, {Call::Kind::secret, "", text_member(parse_json(request.body), "secret")}));
    if (path == "/console/config/check" || path == "/console/config/plan" || path == "/console/config/remove")
        return check_configuration(request, identity);
    if (std::string_view const start = "/console/requests/"; path.starts_with(start))
        return response_of(cluster_.call(identity, {Call::Kind::duty, std::string(path.substr(start.size())), request.body}));
    if (path == "/console/logout") {
        logins_.log_out(request);
        return {.body = "{}"};
    }
    if (path != "/console/forecast") return unknown_route();
    auto const action = parse_action(request.body);
    if (!action) return bad_request(action.error());
    if (action->changes_configuration()) return bad_request("use /console/config/check for the plan of a configuration");
    if (action->name == "procedure") return bad_request("a procedure shows its plan when it is started");
    if (action->name == "command") return preview(action->target, identity);
    return response_of(forecast_action(cluster_, identity, *action));
}

HttpResponse SessionRoutes::welcome(HttpRequest const& request, std::string const& secret) {
    json::object document = session_document(request, logins_.sessions().find(secret, Clock::now()).value());
    document["session"] = secret;
    return {.body = json::serialize(document), .authenticated = true};
}

json::object SessionRoutes::session_document(HttpRequest const& request, Session const& session) {
    constexpr std::array methods{"token", "certificate", "password"};
    Identity const& identity = session.identity;
    json::value const status = parse_json(cluster_.get(identity, "/v1/status").body);
    std::string const node = text_member(status, "node");
    std::string peer;
    for (json::value const& each : array_member(status, "nodes"))
        if (text_member(each, "name") != node) peer = text_member(each, "name");
    bool const derives_url = peer_url_.empty() && request.tls && !peer.empty();
    return {{"user", identity.user},
            {"role", api_role(identity.role)},
            {"may_apply", identity.role == Role::apply},
            {"method", methods.at(static_cast<std::size_t>(identity.method))},
            {"node", text_or_null(node)},
            {"peer", text_or_null(peer)},
            {"peer_url",
             text_or_null(derives_url ? default_peer_url(request.host, node, peer, config_.spec(identity).get()) : peer_url_)},
            {"fleet", fleet_.has_other_pairs()},
            {"expires_in_ms", std::chrono::duration_cast<std::chrono::milliseconds>(session.expires - Clock::now()).count()},
            {"version", CLUSTERD_VERSION}};
}

HttpResponse SessionRoutes::stream(HttpRequest const& request, Identity const& identity) {
    auto const events = std::make_shared<EventStream>(logins_.sessions(), std::string(bearer_token(request)));
    bool const operates = identity.role != Role::look;
    if (!(operates ? operator_feed_ : read_only_feed_).add(events))
        return error_response(503, "busy", "too many pages of the console are open. Close one, and try again");
    if (operates) operations_.for_each_running([&events](std::string const& document) { events->send("operation", document); });
    return {.content_type = "text/event-stream", .stream = events};
}

// The daemon enforces the role. Commands are not passed on, because the browser could then choose the name in the history.
HttpResponse SessionRoutes::daemon_route(HttpRequest const& request, Identity const& identity) {
    std::string target = request.target.substr(std::string_view("/console").size());
    // A waiting request occupies a thread, so a read-only user could otherwise take all threads from the operators.
    if (request.method == "GET" && target.find("wait_ms") != std::string::npos)
        return bad_request("wait_ms is not supported here. Use /console/stream");
    if (request.method == "GET") return response_of(cluster_.get(identity, std::move(target)));
    if (path_of(target) != "/v1/plan" && path_of(target) != "/v1/readiness")
        return error_response(403, "forbidden", "the console does not pass on this request. Actions go to /console/operations");
    return response_of(cluster_.call(identity, {Call::Kind::post, std::move(target), request.body}));
}

HttpResponse SessionRoutes::group(std::string const& name, Identity const& identity) {
    auto const spec = config_.spec(identity);
    if (!spec) return error_response(502, "no-daemon", "the active configuration cannot be read from clusterd on this node");
    GroupSpec const* const found = find_group(*spec, name);
    if (found == nullptr) return error_response(404, "not-found", "there is no group '" + printable_ascii(name) + "'");
    // Only the owner runs the checks, and the peer does not report their durations.
    json::value const status = parse_json(cluster_.get(identity, "/v1/status").body);
    CheckMetrics metrics;
    for (json::value const& each : array_member(status, "groups"))
        if (text_member(each, "name") == name && member(each, "owner") == member(status, "node"))
            metrics = parse_check_metrics(cluster_.get(identity, "/metrics").body);
    return {.body = group_document(*found, metrics, recent_checks_)};
}

HttpResponse SessionRoutes::start_operation(HttpRequest const& request, Identity const& identity) {
    auto action = parse_action(request.body);
    if (!action) return bad_request(action.error());
    std::string const description = action->name + (action->target.empty() ? "" : " " + action->target);
    if (identity.role < action->role()) log_line(identity.user + " was refused: " + description);
    if (auto refusal = action->role() == Role::apply ? refusal_of_root_request(identity) : std::nullopt)
        return response_of(std::move(*refusal));
    if (identity.role < action->role())
        return error_response(403, "forbidden", "you have read-only access, so you cannot run this action");
    auto const document = operations_.start(identity, std::move(*action));
    if (!document) return error_response(503, "busy", "too many actions are in progress. Wait until one has finished");
    log_line(identity.user + " requested: " + description);
    return {.status = 202, .body = *document};
}

HttpResponse SessionRoutes::answer_question(std::string_view id, HttpRequest const& request, Identity const& identity) {
    if (auto refusal = refusal_of_root_request(identity)) return response_of(std::move(*refusal));
    json::value const body = parse_json(request.body);
    std::optional<std::string> text;
    if (member(body, "answer").is_string()) text = text_member(body, "answer");
    auto const is_control = [](unsigned char byte) { return byte < 0x20 || byte == 0x7f; };
    if (text && (text->size() > 2048 || std::ranges::any_of(*text, is_control)))
        return bad_request("an answer must be one line of at most 2,048 bytes");
    if (operations_.answer(id, identity.user, number_member(body, "question"), std::move(text))) return {.body = "{}"};
    return error_response(409, "refused", "this question is no longer open, or was put to another user");
}

HttpResponse SessionRoutes::check_configuration(HttpRequest const& request, Identity const& identity) {
    json::value const body = parse_json(request.body);
    auto const* const xml = member(body, "xml").if_string();
    if (xml == nullptr) return bad_request("the request's body must be a JSON object with the text 'xml'");
    if (xml->size() > config_max_bytes) return error_response(413, "too-large", "the configuration is larger than 4 MiB");
    if (path_of(request.target) == "/console/config/remove")
        return run_limited(
            [&] { return text_without(std::string(*xml), text_member(body, "name"), flag_member(body, "with_dependents")); });
    bool const asks_nodes = path_of(request.target) == "/console/config/plan";
    Call const call{.kind = asks_nodes ? Call::Kind::preflight : Call::Kind::check, .body = std::string(*xml)};
    return run_limited([&] { return response_of(cluster_.call(identity, call)); });
}

HttpResponse SessionRoutes::preview(std::string const& command, Identity const& identity) {
    Counted const in_progress(read_only_previews_, identity.role == Role::look);
    if (in_progress.exceeds(2)) return error_response(503, "busy", "the server is busy. Try again in a moment");
    return response_of(cluster_.call(identity, {Call::Kind::preview, command}));
}

HttpResponse SessionRoutes::run_limited(std::function<HttpResponse()> const& work) {
    if (!free_processes_.try_acquire_for(std::chrono::seconds(10)))
        return error_response(503, "busy", "the server is busy. Try again in a moment");
    std::shared_ptr<void> const release(nullptr, [this](void*) { free_processes_.release(); });
    return work();
}

}  // namespace clusterd::console
