#include "clusterd/programs/clusterctl/text/why_text.hpp"

#include "clusterd/programs/clusterctl/client/event_meaning.hpp"
#include "clusterd/programs/clusterctl/client/legacy_wording.hpp"
#include "clusterd/diagnosis/causes.hpp"
#include "clusterd/wire/check_state.hpp"
#include "clusterd/diagnosis/event_kinds.hpp"
#include "clusterd/diagnosis/status.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace clusterd::tool {
namespace {

constexpr std::size_t most_since = 8;
constexpr std::int64_t before_ms = 60'000;            // of the pair's events that led to a decision
constexpr std::int64_t failures_before_ms = 900'000;  // of its resources' failures that did

template <class... Kind>
bool is(EventRecord const& e, Kind... kinds) {
    return ((e.kind == info_of(kinds).name) || ...);
}

// A decision about who has a group.
bool settles_owner(EventRecord const& e) {
    using enum EventKind;
    return is(e, first_start, takeover, failover, failback, moves_away, healthier_node, stays_together) || is_move_command(e);
}

bool about_pair(EventRecord const& e) {
    using enum EventKind;
    return is(e, alone, seeking, permit_ended, all_stopped, not_all_stopped, taken_over_while_running, gives_up, node_stopping, node_flaps, quorum_forced, network_down);
}

bool about_failure(EventRecord const& e) {
    using enum EventKind;
    return is(e, restarted, restarts_used_up, not_stopped, not_killed, retried, waiting);
}

GroupStatus const* group_of(Status const& s, std::string const& name) {
    for (auto const& g : s.groups) {
        if (g.name == name) return &g;
        for (auto const& r : g.resources)
            if (r.name == name) return &g;
    }
    return nullptr;
}

bool concerns_group(EventRecord const& e, GroupStatus const& g) {
    return e.group == g.name || std::any_of(g.resources.begin(), g.resources.end(), [&](auto const& r) { return r.name == e.resource; });
}

std::string owner_of(Status const& s, GroupStatus const& g) { return g.owner ? s.nodes[at(*g.owner)].name : "no node"; }

std::string group_now(Status const& s, GroupStatus const& g, std::int64_t now_ms) {
    std::int64_t since = 0;
    for (auto const& r : g.resources) since = std::max(since, r.report.since_wall_ms);
    std::string text = fmt::format("{} on {}", spell(g.state), owner_of(s, g));
    if (since > 0) text += " since " + local_time(since, now_ms);
    if (g.draining_to) text += fmt::format(", moving to {}", s.nodes[at(*g.draining_to)].name);
    if (!g.wanted_online) text += "; its requested state is offline";
    else if (std::ranges::any_of(g.resources, &ResourceStatus::held_offline)) text += "; an operator's command keeps resources offline";
    else if (g.state == GroupState::offline) text += ", but it should be online";
    if (g.maintenance_until != 0) text += ", in maintenance";
    if (!g.cause.empty()) text += fmt::format(" ({})", g.cause);
    if (!g.with.empty()) text += ". It runs on the same node as group " + g.with;
    for (auto const& check : g.checks) {
        auto const state = [&](std::size_t node) { return check.nodes[node] ? spell(check.nodes[node]->state) : "not reported"; };
        text += fmt::format(". Check {} is {} on {} and {} on {}", check.label, state(0), s.nodes[0].name, state(1), s.nodes[1].name);
    }
    for (auto const& r : g.resources)
        if (s.replicated.contains(r.name)) text += fmt::format(". {}: {}", r.name, both_nodes_text(s, g, r, now_ms));
    return text;
}

std::string resource_now(Status const& s, GroupStatus const& g, ResourceStatus const& r, std::int64_t now_ms) {
    std::string text = fmt::format("{} on {}", r.report.blocked && g.wanted_online ? "waiting" : spell(r.report.state), owner_of(s, g));
    if (r.report.since_wall_ms > 0) text += " since " + local_time(r.report.since_wall_ms, now_ms);
    if (r.report.health != Health::none) text += fmt::format(", health {}", spell(r.report.health));
    if (!r.report.message.empty()) text += ": " + r.report.message;
    if (r.held_offline) text += "; its requested state is offline";
    if (std::string const both = both_nodes_text(s, g, r, now_ms); !both.empty()) text += "; " + both;
    return text;
}

std::string node_now(Status const& s, NodeIndex i) {
    NodeStatus const& n = s.nodes[at(i)];
    std::string groups;
    for (auto const& g : s.groups)
        if (g.owner == i) groups += (groups.empty() ? "" : ", ") + g.name;
    bool const stopped = i != s.self && s.facts.peer_stopped_wall_ms != 0;
    std::string text = fmt::format("{}, owns {}", stopped ? "stopped" : spell(n.state), groups.empty() ? "no group" : groups);
    if (n.paused) text += ", paused";
    if (n.leaving) text += ", being stopped";
    return text;
}

void keep_last(std::vector<EventRecord>& events, std::size_t most) {
    if (events.size() > most) events.erase(events.begin(), events.end() - static_cast<std::ptrdiff_t>(most));
}

// The last decision about its owner, what of the pair and of its resources led to it, and the hand-over that completed it.
void tell_group(Known const& known, GroupStatus const& g, Why& why) {
    std::optional<std::size_t> last;
    for (std::size_t i = 0; i < known.events.size(); ++i)
        if (known.events[i].group == g.name && settles_owner(known.events[i])) last = i;
    std::int64_t const decided_at = last ? known.events[*last].time_ms : 0;
    bool const by_failure = last && is(known.events[*last], EventKind::failover);
    bool const by_checks = last && is(known.events[*last], EventKind::healthier_node, EventKind::failback);
    bool const by_pair = last && is(known.events[*last], EventKind::takeover, EventKind::moves_away);
    std::int64_t trouble_from = decided_at - before_ms;  // Trouble from before the nodes last joined did not lead to it.
    for (auto const& e : known.events)
        if (is(e, EventKind::joined) && e.time_ms < decided_at) trouble_from = std::max(trouble_from, e.time_ms);
    for (std::size_t i = 0; i < known.events.size(); ++i) {
        EventRecord const& e = known.events[i];
        bool const before = last && e.time_ms <= decided_at;
        bool const led = before && ((by_pair && about_pair(e) && e.time_ms >= trouble_from) ||
                                    (by_checks && e.group == g.name && is(e, EventKind::group_check) && e.time_ms >= decided_at - before_ms) ||
                                    (by_failure && concerns_group(e, g) && about_failure(e) && e.time_ms >= decided_at - failures_before_ms));
        if (last && i == *last) {
            why.decided = why.chain.size();
            why.chain.push_back(e);
        } else if (led || (last && is(e, EventKind::handed_over) && e.group == g.name && e.time_ms >= decided_at)) {
            why.chain.push_back(e);
        } else if (concerns_group(e, g) && (!last || e.time_ms > decided_at)) {
            why.since.push_back(e);
        }
    }
    for (auto const& f : known.failovers) {  // the one in the course of which it was decided
        constexpr std::int64_t clocks_apart_ms = 1000;
        std::int64_t ends = f.start_wall_ms + clocks_apart_ms;
        for (auto const& p : f.phases) ends += std::max<std::int64_t>(p.ms, 0);
        bool const during = decided_at >= f.start_wall_ms - clocks_apart_ms && decided_at <= ends;
        auto const apart = [&](FailoverRecord const& x) { return std::abs(x.start_wall_ms - decided_at); };
        if (f.group == g.name && last && during && (!why.took || apart(f) < apart(*why.took))) why.took = f;
    }
}

// Whether an event involves `node`, whichever node recorded it. With two nodes, every change of a group's owner involves both.
bool involves_node(Status const& s, EventRecord const& e, NodeIndex node) {
    using enum EventKind;
    if (is(e, first_start)) {
        GroupStatus const* const group = group_of(s, e.group);
        return group != nullptr && group->owner == node;
    }
    return settles_owner(e) || is(e, joined, gives_up, taken_over_while_running, node_flaps) || (is(e, command) && e.group.empty());
}

// The daemon's warnings name no node, so the cause decides whether they are shown for a node.
bool is_about_a_machine(Cause cause) {
    using enum Cause;
    constexpr std::array causes{only_vote, fence_device, standby_not_ready, cpu_starved, clock_rate, stray_found, restart_needed};
    return std::ranges::count(causes, cause) > 0;
}

bool may_concern_any_group(Cause cause) {
    return cause == Cause::standby_not_ready || cause == Cause::address_conflict || cause == Cause::stray_found;
}

// `group`: the subject, or the group of the resource that is the subject; null for a node.
bool about(Status const& s, StatusFinding const& f, std::string const& name, GroupStatus const* group) {
    bool const has_subject = !f.node.empty() || !f.group.empty();
    if (!s.facts.known && !has_subject && legacy::mentions(f.message, name)) return true;
    bool const of_pair = f.cause <= Cause::outdated_replica;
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
    std::int64_t total = 0;
    std::string phases;
    for (auto const& p : f.phases) {
        total += std::max<std::int64_t>(p.ms, 0);
        phases += fmt::format("{}{} {} ms", phases.empty() ? "" : ", ", p.name, p.ms);
    }
    std::string const clients = f.client_ms < 0 ? "" : fmt::format("; clients got no response for {}", for_people(f.client_ms));
    return fmt::format("It took {}: {}{} (clusterctl failovers {})", for_people(total), phases.empty() ? "no phases are recorded" : phases, clients, f.id);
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
            if (e.severity != "info" || settles_owner(e)) why.since.push_back(e);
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
            if (of_it || involves_node(s, e, i)) why.since.push_back(e);
        }
    }
    if (why.subject != Subject::node) {
        GroupStatus const* const g = group_of(s, name);
        if (!g) return std::nullopt;
        auto const r = std::find_if(g->resources.begin(), g->resources.end(), [&](auto const& e) { return e.name == name; });
        why.subject = r == g->resources.end() ? Subject::group : Subject::resource;
        why.now = r == g->resources.end() ? group_now(s, *g, now_ms) : resource_now(s, *g, *r, now_ms);
        tell_group(known, *g, why);
        if (why.subject == Subject::resource) {  // of its group's later events, only those that can be about it
            std::erase_if(why.since, [&](EventRecord const& e) { return !e.resource.empty() && e.resource != name; });
        }
    }
    keep_last(why.since, most_since);
    GroupStatus const* const group = why.subject == Subject::node ? nullptr : group_of(s, name);
    for (auto const& c : concerns(s, now_ms))
        if (about(s, c.finding, name, group)) why.concerns.push_back(c);
    return why;
}

std::string why_text(Why const& why, Paint const& paint, std::int64_t now_ms) {
    std::string out = paint(Tone::strong, printable(why.name)) + ": " + wrapped(why.now, paint.width, columns_of(why.name) + 2) + "\n";
    // The answer comes first: what is wrong now, and the decision that put it where it is. The history follows.
    for (auto const& c : why.concerns) out += concern_text(c, paint);
    if (why.decided) {
        EventRecord const& e = why.chain[*why.decided];
        out += wrapped(fmt::format("Last placed at {}: {}", local_time(e.time_ms, now_ms), e.message), paint.width, 2) + "\n";
    }
    if (!why.chain.empty()) {
        out += "\n" + paint(Tone::faint, "EVENTS THAT LED TO THIS") + "\n";
        for (std::size_t i = 0; i < why.chain.size(); ++i) out += event_lines(why.chain[i], why.decided == i, paint, now_ms);
        if (why.took) out += "  " + wrapped(phases_text(*why.took), paint.width, 4) + "\n";
    }
    if (!why.since.empty()) {
        out += "\n" + paint(Tone::faint, why.chain.empty() ? "RECENT EVENTS" : "LATER EVENTS") + "\n";
        for (auto const& e : why.since) out += event_lines(e, false, paint, now_ms);
    }
    if (why.chain.empty() && why.since.empty()) out += "\nThe event history contains no related event.\n";
    return out;
}

std::string why_json(Why const& why) {
    constexpr std::array words{"cluster", "node", "group", "resource"};
    auto const list = [](std::vector<EventRecord> const& events) {
        std::string all;
        for (auto const& e : events) all += (all.empty() ? "" : ",") + event_json(e);
        return "[" + all + "]";
    };
    std::string concerns;
    for (auto const& c : why.concerns) concerns += fmt::format("{}{{\"code\":\"{}\",\"what\":{},\"todo\":{}}}", concerns.empty() ? "" : ",", cause_info(c.finding.cause).code, json_text(c.finding.message), json_text(c.finding.next));
    return fmt::format("{{\"subject\":\"{}\",\"name\":{},\"now\":{},\"chain\":{},\"decided\":{},\"failover\":{},\"since\":{},\"concerns\":[{}]}}\n",
                       words[static_cast<std::size_t>(why.subject)], json_text(why.name), json_text(why.now), list(why.chain),
                       why.decided ? json_text(why.chain[*why.decided].id) : "null", why.took ? failover_json(*why.took) : "null", list(why.since), concerns);
}

}  // namespace clusterd::tool
