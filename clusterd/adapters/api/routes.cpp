// Routes a request to the backend, the command log or an error that says what was expected.
#include "clusterd/adapters/api/routes.hpp"

#include "clusterd/diagnosis/status.hpp"
#include "clusterd/wire/operation.hpp"

#include <array>
#include <cstdio>
#include <cstdlib>
#include <random>

namespace clusterd::api {
namespace {

constexpr std::string_view any_id = "{id}";

Answer wrong(unsigned status, std::string_view message) {
    return {status, message_json("error", message)};
}
Answer wrong(unsigned status, Error const& error) {
    return {status, error_json(error)};
}

Answer revisions_unread() {
    return wrong(503, "the configuration history is not loaded yet, because clusterd has just started on this node. Try again in a moment");
}
Answer unknown_command(std::string const& id) {
    return wrong(404, "command '" + id + "' is not known on this node: the command finished long ago, or clusterd has restarted since the command was submitted");
}

std::string spelt(Method method) {
    constexpr std::array words{"GET", "POST", "DELETE", "another method"};
    return words.at(static_cast<std::size_t>(method));
}
std::string in_words(Command const& c) {
    return std::string(spell(c.verb)) + (c.target.empty() ? "" : " " + c.target);
}
std::string in_words(Route const& r, std::string const& body) {
    if (r.path == "/v1/commands") {
        auto const command = parse_command(body);
        return command ? in_words(*command) : "a command";
    }
    if (r.path == "/v1/quorum/force") return "quorum force";
    if (r.path == "/v1/key/rotate") return "key rotate";
    if (r.path == "/v1/fence") return "fence";
    return spelt(r.method) + " " + std::string(r.path);
}

// What stands in the place of {id}; empty where the route has none; nullopt: it is another path.
std::optional<std::string_view> matched(std::string_view route, std::string_view path) {
    if (!route.ends_with(any_id)) return route == path ? std::optional<std::string_view>("") : std::nullopt;
    route.remove_suffix(any_id.size());
    if (!path.starts_with(route) || path.size() == route.size()) return std::nullopt;
    return path.substr(route.size());
}

// Who gave an order, for the record: by his own word only where that can be believed.
std::string who(std::string const& says, Caller const& caller) {
    if (says.empty() || says == caller.name) return caller.name;
    return caller.vouches ? says : says + " (" + caller.name + ")";
}

std::string fresh_id() {
    std::random_device source;
    char text[17];
    std::snprintf(text, sizeof text, "%08x%08x", static_cast<unsigned>(source()), static_cast<unsigned>(source()));
    return text;
}

}  // namespace

std::span<Route const> Routes::all() {
    using enum Method;
    static constexpr Route table[] = {
        {get, "/v1/status", Access::look, &Routes::status},
        {get, "/v1/events", Access::look, &Routes::events},
        {get, "/v1/failovers", Access::look, &Routes::failovers},
        {get, "/v1/failovers/{id}", Access::look, &Routes::failover},
        {get, "/v1/timing", Access::look, &Routes::timing},
        {get, "/v1/addresses", Access::look, &Routes::addresses},
        {get, "/v1/config", Access::look, &Routes::config},
        {get, "/v1/config/revisions", Access::look, &Routes::revisions},
        {get, "/v1/config/revisions/{id}", Access::look, &Routes::revision},
        {post, "/v1/commands", Access::operate, &Routes::give_command},
        {get, "/v1/commands/{id}", Access::look, &Routes::command},
        {erase, "/v1/commands/{id}", Access::operate, &Routes::abandon},
        {post, "/v1/plan", Access::look, &Routes::plan},
        {get, "/v1/readiness", Access::look, &Routes::readiness},
        {post, "/v1/readiness", Access::look, &Routes::look_at_readiness},
        {get, "/metrics", Access::look, &Routes::metrics},
        {get, "/v1/key", Access::look, &Routes::key},
        {post, "/v1/key/rotate", Access::all, &Routes::change_key},
        {post, "/v1/fence", Access::all, &Routes::fence},
        {get, "/v1/quorum", Access::look, &Routes::quorum_vote},
        {post, "/v1/quorum/look", Access::all, &Routes::look_at_quorum_disk},
        {get, "/v1/quorum/force", Access::all, &Routes::force_preview},
        {post, "/v1/quorum/force", Access::all, &Routes::force},
        {post, "/v1/requests/{id}", Access::look, &Routes::ask_duty},
        {get, "/v1/answers/{id}", Access::look, &Routes::duty_answer},
    };
    return table;
}

std::optional<Answer> Routes::answer(Request const& r, Caller const& caller, Instant now, bool first, bool at_last) {
    // Who may not even look isn't told what there is.
    if (caller.access == Access::none) return refuse(spelt(r.method) + " " + r.path, Access::look, caller, now);
    std::string others;
    for (Route const& route : all()) {
        auto const rest = matched(route.path, r.path);
        if (!rest) continue;
        if (route.method != r.method) {
            others += (others.empty() ? "" : " or ") + spelt(route.method);
            continue;
        }
        if (caller.access < route.needs) return refuse(in_words(route, r.body), route.needs, caller, now);
        auto answer = (this->*route.handler)({r, std::string(*rest), caller, now, first, at_last});
        if (answer && answer->json && caller.access != Access::all) answer->body = redaction_.json(answer->body, caller.access == Access::look);
        return answer;
    }
    if (!others.empty()) return wrong(405, "this path accepts only " + others);
    std::string known;
    for (Route const& route : all())
        if (known.find(route.path) == std::string::npos) known += (known.empty() ? "" : ", ") + std::string(route.path);
    return wrong(404, "there is no path '" + r.path + "'. The known paths are: " + known);
}

std::optional<Answer> Routes::status(Call const&) { return Answer{200, status_json(backend_.status())}; }
std::optional<Answer> Routes::failovers(Call const&) { return Answer{200, failovers_json(backend_.failovers())}; }
std::optional<Answer> Routes::timing(Call const&) { return Answer{200, timing_json(backend_.timing())}; }
std::optional<Answer> Routes::addresses(Call const&) { return Answer{200, node_addresses_json(backend_.node_addresses())}; }
std::optional<Answer> Routes::revisions(Call const&) { return backend_.revisions_read() ? Answer{200, revisions_json(backend_.revisions())} : revisions_unread(); }
std::optional<Answer> Routes::readiness(Call const&) { return Answer{200, readinesses_json(backend_.readiness())}; }
std::optional<Answer> Routes::key(Call const&) { return Answer{200, key_info_json(backend_.key())}; }
std::optional<Answer> Routes::quorum_vote(Call const&) { return Answer{200, quorum_vote_json(backend_.quorum_vote())}; }
std::optional<Answer> Routes::force_preview(Call const&) { return Answer{200, backend_.force_preview(), false}; }

std::string Routes::configuration_for(Caller const& caller, std::string xml) {
    return caller.access != Access::all ? redaction_.configuration(xml) : std::move(xml);
}

std::optional<Answer> Routes::config(Call const& call) {
    std::string xml = backend_.config_xml();
    if (xml.empty()) return wrong(404, "this node has no configuration yet. This node is waiting to get the configuration from the other node or the third vote");
    return Answer{200, configuration_for(call.caller, std::move(xml)), false};
}

Answer Routes::refuse(std::string_view what, Access needed, Caller const& caller, Instant now) {
    if (auto const event = refusals_.refused(caller, what, now)) backend_.refused(*event);
    return wrong(403, refusal(what, needed, caller));
}

std::optional<Answer> Routes::give_command(Call const& call) {
    Caller const& caller = call.caller;
    auto parsed = parse_command(call.request.body);
    if (!parsed) return wrong(400, parsed.error());
    if (Access const needed = needed_for(parsed->verb); caller.access < needed) return refuse(in_words(*parsed), needed, caller, call.now);
    parsed->id = fresh_id();
    parsed->user = who(parsed->user, caller);
    // Before submit: its first update may come from within.
    if (!commands_.open(parsed->id, call.now)) return wrong(503, "too many commands are in progress. Wait until some commands have finished");
    std::string const id = parsed->id;
    backend_.submit(std::move(*parsed));
    return Answer{202, accepted_json(id)};
}

std::optional<Answer> Routes::command(Call const& call) {
    auto const progress = commands_.progress(call.id, call.request.after_n, call.now);
    if (!progress) return unknown_command(call.id);
    if (progress->updates.empty() && progress->outcome == Outcome::running && !call.at_last) return std::nullopt;
    return Answer{200, progress_json(*progress)};
}

std::optional<Answer> Routes::abandon(Call const& call) {
    auto const progress = commands_.progress(call.id, call.request.after_n, call.now);
    if (!progress) return unknown_command(call.id);
    if (!commands_.finished(call.id)) backend_.abandon(call.id);
    commands_.abandon(call.id, call.now);
    return Answer{200, progress_json(*progress)};
}

std::optional<Answer> Routes::events(Call const& call) {
    auto const list = backend_.events(call.request.after, call.request.limit);
    if (list.empty() && !call.at_last) return std::nullopt;
    return Answer{200, events_json(list)};
}

std::optional<Answer> Routes::failover(Call const& call) {
    for (auto const& f : backend_.failovers()) {
        if (f.id == call.id) return Answer{200, failover_json(f)};
    }
    return wrong(404, "failover '" + call.id + "' is not known; `clusterctl failovers` lists the known failovers");
}

std::optional<Answer> Routes::look_at_readiness(Call const&) {
    backend_.look_at_readiness();
    return Answer{202, message_json("message", "both nodes are repeating their readiness checks")};
}

std::optional<Answer> Routes::revision(Call const& call) {
    if (!backend_.revisions_read()) return revisions_unread();
    std::uint64_t const number = std::strtoull(call.id.c_str(), nullptr, 10);
    if (auto xml = std::to_string(number) == call.id ? backend_.revision_xml(number) : std::nullopt) return Answer{200, configuration_for(call.caller, std::move(*xml)), false};
    return wrong(404, "revision '" + call.id + "' is not stored on this node: the revision is too old, or this node was down while the revision was active. `clusterctl show config --history` lists the stored revisions");
}

std::optional<Answer> Routes::plan(Call const& call) {
    auto const asked = parse_command(call.request.body);
    if (!asked) return wrong(400, asked.error());
    if (asked->verb == Verb::apply || asked->verb == Verb::maintenance || asked->verb == Verb::reset || asked->verb >= Verb::outdate)
        return wrong(400, "the field 'verb': only 'move', 'pause', 'resume', 'online', 'offline' and 'fail' can be planned");
    if (auto json = backend_.plan(*asked)) return Answer{200, std::move(*json)};
    if (call.at_last) return wrong(503, "the plan is not ready yet. Try again in a moment");
    return std::nullopt;
}

std::optional<Answer> Routes::metrics(Call const& call) {
    if (auto const text = backend_.metrics()) return Answer{200, *text, false};
    if (call.at_last) return wrong(503, "the metrics are not ready yet, because clusterd is busy. Try again in a moment");
    return std::nullopt;
}

std::optional<Answer> Routes::look_at_quorum_disk(Call const& call) {
    auto const place = parse_quorum_place(call.request.body);
    if (!place) return wrong(400, place.error());
    auto const nodes = backend_.look_at_quorum_disk(*place, call.first, call.at_last);
    return nodes ? std::optional(Answer{200, quorum_look_json(*nodes)}) : std::nullopt;
}

std::optional<Answer> Routes::change_key(Call const&) {
    if (auto const begun = backend_.change_key(); !begun) return wrong(409, begun.failure());
    return Answer{202, message_json("message", "the key rotation has started; GET /v1/key shows the progress")};
}

std::optional<Answer> Routes::fence(Call const& call) {
    auto const order = parse_fence(call.request.body);
    if (!order) return wrong(400, order.error());
    std::string const user = who(order->user, call.caller) + (order->reason.empty() ? "" : " (" + order->reason + ")");
    auto const done = order->on ? backend_.switch_on(order->node, user) : backend_.fence(order->node, order->confirmed, user);
    if (!done) return wrong(409, done.failure());
    if (order->on) return Answer{200, message_json("message", order->node + " is being powered on")};
    return Answer{200, message_json("message", order->confirmed ? order->node + " is now treated as powered off" : order->node + " is being fenced")};
}

std::optional<Answer> Routes::force(Call const& call) {
    auto const typed = parse_force(call.request.body);
    if (!typed) return wrong(400, typed.error());
    Status const status = backend_.status();
    std::string const& self = status.nodes[at(status.self)].name;
    if (*typed != self) return wrong(409, "refused: the name of this node, '" + self + "', must be typed exactly");
    auto const done = backend_.force();
    if (!done) return wrong(409, done.failure());
    return Answer{200, message_json("message", "quorum is forced: this node now runs without the other node and without the third vote")};
}

std::optional<Answer> Routes::ask_duty(Call const& call) {
    DutyAddress const to = duty_address(call.id);
    auto const needed = backend_.duty_needs(to);
    if (!needed) return wrong(404, "there is no request '" + call.id + "'");
    if (call.caller.access < *needed) return refuse(to.duty + " " + to.verb, *needed, call.caller, call.now);
    std::string const id = fresh_id();
    auto const entry = duty_requests_.open(id, call.caller.access, call.now);
    if (!entry) return wrong(503, "too many requests are in progress. Wait until some have finished");
    auto const order = ops::read_order(to.duty == "operations" ? call.request.body : "");
    backend_.ask_duty(to, call.request.body, who(order && call.request.user.empty() ? order->user : call.request.user, call.caller), [entry](Result<std::string> result) { entry->answer = std::move(result); });
    return Answer{202, accepted_json(id)};
}

std::optional<Answer> Routes::duty_answer(Call const& call) {
    auto const entry = duty_requests_.find(call.id, call.caller.access, call.now);
    if (!entry) return wrong(409, "the request '" + call.id + "' is not known: its answer was fetched, or clusterd has restarted");
    if (!entry->answer) return call.at_last ? std::optional(Answer{202, accepted_json(call.id)}) : std::nullopt;
    Result<std::string>& result = *entry->answer;
    return result ? Answer{200, std::move(*result)} : wrong(409, result.failure());
}

}  // namespace clusterd::api
