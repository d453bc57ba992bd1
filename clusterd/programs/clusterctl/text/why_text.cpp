#include "clusterd/programs/clusterctl/text/why_text.hpp"

#include "clusterd/diagnosis/replication_status.hpp"
#include "clusterd/programs/clusterctl/text/why_record.hpp"
#include "clusterd/wire/json_builder.hpp"
#include "clusterd/wire/rfc3339.hpp"
#include "clusterd/core/model/causes.hpp"
#include "clusterd/wire/check_state.hpp"
#include "clusterd/diagnosis/event_kinds.hpp"
#include "clusterd/diagnosis/status.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace clusterd::tool {
namespace {

constexpr std::size_t most_since = 8;

GroupStatus const* group_of(Status const& s, std::string const& name) {
    for (auto const& g : s.groups) {
        if (g.name == name) return &g;
        for (auto const& r : g.resources)
            if (r.name == name) return &g;
    }
    return nullptr;
}

// A node without quorum does not learn where the groups are.
std::string state_and_place(Status const& s, GroupStatus const& g, std::string_view state, std::int64_t since, TimeText const& time) {
    if (s.role == Role::seeking && g.state == GroupState::unknown) return fmt::format("unknown, because {} has no quorum", s.nodes[at(s.self)].name);
    return fmt::format("{} on {}{}", state, g.owner ? s.nodes[at(*g.owner)].name : "no node", since > 0 ? " since " + time(since) : "");
}

std::string on_both_nodes(Status const& s, GroupStatus const& g, ResourceStatus const& r, TimeText const& time) {
    return s.replicated.contains(r.name) ? ReplicationText(s, r.name, time).summary() : both_nodes_text(s, g, r, 0);
}

std::string group_now(Status const& s, GroupStatus const& g, TimeText const& time) {
    std::int64_t since = 0;
    for (auto const& r : g.resources) since = std::max(since, r.report.since_wall_ms);
    std::string text = state_and_place(s, g, spell(g.state), since, time);
    if (g.draining_to) text += fmt::format(", moving to {}", s.nodes[at(*g.draining_to)].name);
    if (!g.wanted_online) text += "; its requested state is offline";
    else if (std::ranges::any_of(g.resources, &ResourceStatus::held_offline)) text += "; an operator's command keeps resources offline";
    else if (g.state == GroupState::offline) text += ", but it should be online";
    if (g.maintenance_until != 0) text += ", in maintenance";
    if (!g.with.empty()) text += ". It runs on the same node as group " + g.with;
    for (auto const& check : g.checks) {
        auto const state = [&](std::size_t node) { return check.nodes[node] ? spell(check.nodes[node]->state) : "not reported"; };
        text += fmt::format(". Check {} is {} on {} and {} on {}", check.label, state(0), s.nodes[0].name, state(1), s.nodes[1].name);
    }
    for (auto const& r : g.resources)
        if (s.replicated.contains(r.name)) text += fmt::format(". {}: {}", r.name, on_both_nodes(s, g, r, time));
    return text;
}

std::string resource_now(Status const& s, GroupStatus const& g, ResourceStatus const& r, TimeText const& time) {
    std::string text = state_and_place(s, g, r.report.blocked && g.wanted_online ? "waiting" : spell(r.report.state), r.report.since_wall_ms, time);
    if (r.report.health != Health::none) text += fmt::format(", health {}", spell(r.report.health));
    if (!r.report.message.empty()) text += ": " + r.report.message;
    if (r.held_offline) text += "; its requested state is offline";
    if (std::string const both = on_both_nodes(s, g, r, time); !both.empty()) text += "; " + both;
    return text;
}

std::string node_now(Status const& s, NodeIndex i) {
    NodeStatus const& n = s.nodes[at(i)];
    std::string groups;
    for (auto const& g : s.groups)
        if (g.owner == i) groups += (groups.empty() ? "" : ", ") + g.name;
    bool const stopped = i != s.self && s.facts.peer_stopped_wall_ms != 0;
    std::string text = fmt::format("{}, owns {}", stopped ? "stopped" : i != s.self && s.facts.peer_writes_slot ? "running but cut off" : spell(n.state), groups.empty() ? "no group" : groups);
    if (s.role == Role::seeking) text += " (as last known: this node has no quorum)";
    if (n.paused) text += ", paused";
    if (n.leaving) text += ", being stopped";
    return text;
}

void keep_last(std::vector<EventRecord>& events, std::size_t most) {
    if (events.size() > most) events.erase(events.begin(), events.end() - static_cast<std::ptrdiff_t>(most));
}

// Whether an event involves `node`, whichever node recorded it. With two nodes, every move of a group involves both.
bool involves_node(EventRecord const& e, std::string const& node) {
    using enum EventKind;
    auto const is = [&e](auto... kinds) { return ((e.kind == info_of(kinds).name) || ...); };
    if (!e.links.placed_on.empty()) return e.links.placed_on == node || !is(first_start);
    return is(joined, takeover, gives_up, taken_over_while_running, node_flaps) || (is(command) && e.group.empty());
}

// The daemon's warnings name no node, so the cause decides whether they are shown for a node.
bool is_about_a_machine(Cause cause) {
    using enum Cause;
    constexpr std::array causes{only_vote, fence_device, standby_not_ready, cpu_starved, clock_rate, stray_found, peer_too_old};
    return std::ranges::count(causes, cause) > 0;
}

bool may_concern_any_group(Cause cause) {
    return cause == Cause::standby_not_ready || cause == Cause::address_conflict || cause == Cause::stray_found;
}

// `group`: the subject, or the group of the resource that is the subject; null for a node.
bool about(Status const& s, Finding const& f, std::string const& name, GroupStatus const* group) {
    bool const has_subject = !f.node.empty() || !f.group.empty();
    bool const of_pair = !ranks_before(Cause::outdated_replica, f.cause) || f.cause == Cause::quorum_forced;
    if (!group) return f.node == name || (!has_subject && of_pair) || (f.node.empty() && is_about_a_machine(f.cause));
    if (!has_subject && may_concern_any_group(f.cause)) return true;
    bool const hindered = is_amiss(*group) || group->draining_to || !holds_permit(s);
    if (f.group != group->name) return hindered && of_pair;
    // A resource that is not online may be waiting for another one of its group.
    return name == group->name || f.resource.empty() || f.resource == name || (hindered && f.severity == Severity::error);
}

// To the millisecond, since order is what it is about; with the date where it isn't today's.
std::string moment(std::int64_t wall_ms, std::int64_t now_ms) {
    std::string const all = local_date_time(wall_ms);
    return all.substr(0, 10) == local_date_time(now_ms).substr(0, 10) ? all.substr(11) : all;
}

std::string event_lines(EventRecord const& e, bool decided, Paint const& paint, std::int64_t now_ms) {
    std::string const about = !e.resource.empty() ? e.resource : e.group;
    std::string const time = moment(e.time_ms, now_ms);
    int const indent = columns_of(time) + 4;
    std::string const gap(static_cast<std::size_t>(indent), ' ');
    Tone const tone = e.severity == "info" ? Tone::plain : e.severity == "warning" ? Tone::warn : Tone::bad;
    std::string out = "  " + paint(tone, time) + "  " + wrapped(fmt::format("{}: {}{}", e.node, about.empty() ? "" : about + ": ", e.message), paint.width, indent) + "\n";
    if (!e.evidence.empty()) out += gap + paint(Tone::faint, "facts: ") + wrapped(e.evidence, paint.width, indent + 7) + "\n";
    auto const kind = find_kind(e.kind);
    if (decided && kind) out += gap + paint(Tone::faint, "rule:  ") + wrapped(std::string(kind->cause), paint.width, indent + 7) + "\n";
    return out;
}

std::string phases_text(FailoverRecord const& f) {
    if (!f.may_have_succeeded()) return "Timeline: clusterctl failovers " + f.id;
    std::int64_t total = 0;
    std::string phases;
    for (auto const& p : f.phases) {
        total += std::max<std::int64_t>(p.ms, 0);
        phases += fmt::format("{}{} {} ms", phases.empty() ? "" : ", ", p.name, p.ms);
    }
    std::string const clients = f.client_ms < 0 ? "" : fmt::format("; clients got no response for {}", for_people(f.client_ms));
    return fmt::format("It took {}: {}{} (clusterctl failovers {})", for_people(total), phases.empty() ? "no phases are recorded" : phases, clients, f.id);
}

// The recorded causes, the newest first.
std::vector<std::string> answer_of(Status const& s, GroupStatus const& g, Why const& why, TimeText const& time) {
    std::vector<std::string> lines;
    if (auto const& e = why.change)
        lines.push_back(fmt::format("Last change at {}: {}", time(e->time_ms), e->resource.empty() ? e->links.cause : e->resource + " " + e->message));
    if (g.cause.empty() || !g.owner) return lines;
    std::string const when = why.decided ? " at " + time(why.chain[*why.decided].time_ms) : "";
    char const* const verb = s.role == Role::seeking ? "Last known to be assigned" : why.change ? "Before that, assigned" : "Assigned";
    lines.push_back(fmt::format("{} to {}{}: {}", verb, s.nodes[at(g.draining_to.value_or(*g.owner))].name, when, g.cause));
    if (why.took && !why.took->may_have_succeeded()) lines.push_back(fmt::format("Outcome of that move: {} ({})", spell(why.took->outcome), why.took->problem));
    return lines;
}

void tell_group(Known const& known, GroupStatus const& g, std::int64_t now_ms, Why& why) {
    auto const found = std::ranges::find(g.resources, why.name, &ResourceStatus::name);
    ResourceStatus const* const r = found == g.resources.end() ? nullptr : &*found;
    auto const now = [&](TimeText const& time) { return r ? resource_now(known.status, g, *r, time) : group_now(known.status, g, time); };
    TimeText const local = [now_ms](std::int64_t wall_ms) { return local_time(wall_ms, now_ms); };
    why.subject = r ? Subject::resource : Subject::group;
    read_record(known, g, r, why);
    why.now = now(local);
    why.answer = answer_of(known.status, g, why, local);
    why.answer_in_utc = answer_of(known.status, g, why, rfc3339);
    why.answer_in_utc.insert(why.answer_in_utc.begin(), why.name + ": " + now(rfc3339));
}

}  // namespace

std::optional<Why> find_why(Known known, std::string const& name, std::int64_t now_ms) {
    std::stable_sort(known.events.begin(), known.events.end(), [](auto const& a, auto const& b) { return a.time_ms < b.time_ms; });
    Status const& s = known.status;
    Why why;
    why.name = name;
    if (name.empty()) {
        why.name = s.cluster;
        why.now = headline(s, now_ms).text;
        for (auto const& e : known.events)
            if (e.severity != "info" || !e.links.placed_on.empty()) why.since.push_back(e);
        why.concerns = concerns(s, now_ms);
        keep_last(why.since, most_since);
        return why;
    }
    for (auto const i : {NodeIndex::a, NodeIndex::b}) {
        if (s.nodes[at(i)].name != name) continue;
        why.subject = Subject::node;
        why.now = node_now(s, i);
        for (auto const& e : known.events) {
            bool const of_it = e.group.empty() && e.resource.empty() && e.node == name;
            if (of_it || involves_node(e, name)) why.since.push_back(e);
        }
    }
    if (why.subject != Subject::node) {
        GroupStatus const* const g = group_of(s, name);
        if (!g) return std::nullopt;
        tell_group(known, *g, now_ms, why);
    }
    keep_last(why.since, most_since);
    GroupStatus const* const group = why.subject == Subject::node ? nullptr : group_of(s, name);
    for (auto const& c : concerns(s, now_ms))
        if (about(s, c.finding, name, group)) why.concerns.push_back(c);
    return why;
}

std::string why_text(Why const& why, Paint const& paint, std::int64_t now_ms) {
    std::string out = paint(Tone::strong, printable(why.name)) + ": " + wrapped(why.now, paint.width, columns_of(why.name) + 2) + "\n";
    for (auto const& line : why.answer) out += wrapped(line, paint.width, 2) + "\n";
    for (auto const& c : why.concerns) out += concern_text(c, paint);
    std::string chain, since;
    for (std::size_t i = 0; i < why.chain.size(); ++i) chain += event_lines(why.chain[i], why.decided == i, paint, now_ms);
    for (auto const& e : why.since) since += event_lines(e, why.change == e, paint, now_ms);
    auto const section = [&](char const* title, std::string const& lines) { return lines.empty() ? lines : "\n" + paint(Tone::faint, title) + "\n" + lines; };
    if (why.change) return out + section("RECENT EVENTS", since) + section("THE EARLIER ASSIGNMENT", chain);
    if (why.took) chain += "  " + wrapped(phases_text(*why.took), paint.width, 4) + "\n";
    out += section(why.decided ? "EVENTS THAT LED TO THIS" : "THE MOVE", chain) + section(why.decided ? "LATER EVENTS" : "RECENT EVENTS", since);
    if (why.chain.empty() && why.since.empty()) out += "\nThe event history contains no related event.\n";
    return out;
}

std::string why_json(Why const& why) {
    constexpr std::array words{"cluster", "node", "group", "resource"};
    auto const event = [](EventRecord const& e) { return JsonValue::encoded(event_json(e)); };
    JsonArray concerns;
    for (auto const& c : why.concerns) concerns.push_back(JsonObject{{"code", cause_info(c.finding.cause).code}, {"what", c.finding.message}, {"todo", c.finding.next}});
    return JsonObject{{"subject", words[static_cast<std::size_t>(why.subject)]}, {"name", why.name}, {"now", why.now}, {"chain", json_array(why.chain, event)},
                      {"decided", why.decided ? why.chain[*why.decided].id : JsonValue()},
                      {"failover", why.took ? JsonValue::encoded(failover_json(*why.took)) : JsonValue()}, {"since", json_array(why.since, event)},
                      {"concerns", concerns}, {"cause", json_or_null(why.cause)}, {"change", why.change ? event(*why.change) : JsonValue()},
                      {"answer", why.answer_in_utc}}.text() + "\n";
}

}  // namespace clusterd::tool
