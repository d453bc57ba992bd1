// See change_text.hpp.
#include "clusterd/programs/clusterctl/text/change_text.hpp"

#include "clusterd/programs/clusterctl/text/verdict_text.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/programs/clusterctl/text/live_change_text.hpp"
#include "clusterd/wire/json_builder.hpp"
#include "config/attributes.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd::tool {

namespace {

std::string listed(std::set<std::string> const& names) { return fmt::format("{}", fmt::join(names, ", ")); }

std::string shown(std::string const& value) { return value.empty() ? "none" : value; }

void differing(std::vector<std::string>& out, std::string const& what, std::string const& was, std::string const& is) {
    if (was != is) out.push_back(fmt::format("{} {} -> {}", what, shown(was), shown(is)));
}
void differing(std::vector<std::string>& out, std::string const& what, Duration was, Duration is) { differing(out, what, format_duration(was), format_duration(is)); }
void differing(std::vector<std::string>& out, std::string const& what, int was, int is) { differing(out, what, std::to_string(was), std::to_string(is)); }
void differing(std::vector<std::string>& out, std::string const& what, bool was, bool is) {
    differing(out, what, std::string(was ? "yes" : "no"), std::string(is ? "yes" : "no"));
}

std::string text_of(Dependency const& d) {
    if (d.kind == Dependency::Kind::name) return d.name;
    std::vector<std::string> parts;
    for (auto const& c : d.children) parts.push_back(c.kind == Dependency::Kind::name ? c.name : "(" + text_of(c) + ")");
    return fmt::format("{}", fmt::join(parts, d.kind == Dependency::Kind::any ? " or " : " and "));
}

std::string nodes_of(std::array<bool, 2> const& possible, Spec const& spec) {
    std::vector<std::string> names;
    for (std::size_t n = 0; n < 2; ++n)
        if (possible[n]) names.push_back(spec.nodes[n].name);
    return fmt::format("{}", fmt::join(names, " "));
}

std::string differences(ResourceSpec const& was, ResourceSpec const& is, Spec const& spec) {
    std::vector<std::string> all;
    differing(all, "type", was.type, is.type);
    std::set<std::string> names;
    for (auto const* r : {&was, &is})
        for (auto const& [name, value] : r->attributes) names.insert(name);
    names.erase("group-storage");  // changes_by_defaults() explains it
    names.erase("server-checked");
    for (auto const& name : names) differing(all, name, Attributes(was.attributes).text(name), Attributes(is.attributes).text(name));
    differing(all, "depends", text_of(was.depends), text_of(is.depends));
    differing(all, "possible", nodes_of(was.possible, spec), nodes_of(is.possible, spec));
    if (was.health != is.health) all.push_back("health checks");
    differing(all, "restart limit", was.restart.limit, is.restart.limit);
    differing(all, "restart period", was.restart.period, is.restart.period);
    differing(all, "restart delay", was.restart.delay, is.restart.delay);
    differing(all, "affects-group", was.affects_group, is.affects_group);
    differing(all, "retry-after", was.retry_after, is.retry_after);
    differing(all, "longest retry delay", was.retry_at_most, is.retry_at_most);
    differing(all, "online-timeout", was.online_timeout, is.online_timeout);
    differing(all, "offline-timeout", was.offline_timeout, is.offline_timeout);
    differing(all, "isolate", was.isolate, is.isolate);
    return fmt::format("{}", fmt::join(all, "; "));
}

std::string failback_of(FailbackSpec const& f) {
    if (f.kind == FailbackSpec::Kind::never) return "never";
    if (f.kind == FailbackSpec::Kind::immediate) return "immediate";
    return fmt::format("{:02}:{:02}-{:02}:{:02}", f.from_minute / 60, f.from_minute % 60, f.to_minute / 60, f.to_minute % 60);
}

// Of the group itself, without its resources.
std::string differences(GroupSpec const& was, GroupSpec const& is, Spec const& spec) {
    std::vector<std::string> all;
    auto const node = [&](std::optional<NodeIndex> n) { return n ? name_of(spec, *n) : std::string(); };
    auto const start = [](GroupSpec::Start s) { return std::string(s == GroupSpec::Start::automatic ? "auto" : s == GroupSpec::Start::manual ? "manual" : "as-was"); };
    differing(all, "preferred", node(was.preferred), node(is.preferred));
    differing(all, "failback", failback_of(was.failback), failback_of(is.failback));
    differing(all, "failover-limit", was.failover_limit, is.failover_limit);
    if (was.failover_backoff != is.failover_backoff) all.push_back(is.failover_backoff ? "failovers beyond the failover limit are delayed, not forbidden" : "failovers beyond the failover limit are forbidden");
    differing(all, "finish-connections", was.finish_connections, is.finish_connections);
    differing(all, "ride-out", was.ride_out, is.ride_out);
    differing(all, "storage-timeout", was.storage_timeout, is.storage_timeout);
    differing(all, "failover-period", was.failover_period, is.failover_period);
    differing(all, "start", start(was.start), start(is.start));
    differing(all, "priority", was.priority, is.priority);
    differing(all, "apart", was.apart, is.apart);
    differing(all, "after", was.after, is.after);
    differing(all, "with", was.with, is.with);
    if (was.checks != is.checks) all.push_back("health checks");
    if (was.hooks != is.hooks) all.push_back("hooks");
    if (was.files != is.files) all.push_back("files");
    differing(all, "follows-replica", was.follows_replica, is.follows_replica);
    return fmt::format("{}", fmt::join(all, "; "));
}

struct Row {
    char sign;  // + new, - dropped, * goes offline for it, ~ in place
    std::string name, what;
};

void add_telling(std::vector<Row>& rows, Telling const& was, Telling const& is) {
    auto const where = [](MetricsSpec const& m) { return m.port == 0 ? std::string("local socket only") : fmt::format("{} port {}", m.address, m.port); };
    if (was.metrics != is.metrics) rows.push_back({'~', "metrics", fmt::format("{} -> {}", where(was.metrics), where(is.metrics))});
    if (was.expected != is.expected) rows.push_back({'~', "expected-difference", "the acknowledged differences change"});
    if (was.alerts != is.alerts) rows.push_back({'~', "alert", "the alert settings change"});
}

std::vector<Row> rows_of(ConfigChange const& change, Spec const& was, Spec const& is) {
    std::vector<Row> rows;
    auto const [groups_before, groups_after] = other_groups(was, is);
    auto const before = resources_by_name(groups_before), after = resources_by_name(groups_after);
    for (auto const& name : change.groups) {
        auto const old = groups_before.find(name), now = groups_after.find(name);
        if (old == groups_before.end()) rows.push_back({'+', name, "group"});
        else if (now == groups_after.end()) rows.push_back({'-', name, "group"});
        else if (std::string const what = differences(*old->second, *now->second, is); !what.empty()) rows.push_back({'~', name, "group: " + what});
    }
    for (auto const& name : change.dropped) rows.push_back({'-', name, before.at(name).resource->type + " of group " + before.at(name).group->name});
    for (auto const& name : change.added) rows.push_back({'+', name, after.at(name).resource->type + " in group " + after.at(name).group->name});
    for (auto const* names : {&change.replaced, &change.adjusted})
        for (auto const& name : *names) {
            Found const &old = before.at(name), &now = after.at(name);
            std::string what = differences(*old.resource, *now.resource, is);
            if (loses_its_link(*old.resource, was, is)) what += std::string(what.empty() ? "" : "; ") + "the addresses of its replication link change";
            if (old.group->name != now.group->name) what = fmt::format("group {} -> {}{}{}", old.group->name, now.group->name, what.empty() ? "" : "; ", what);
            rows.push_back({names == &change.replaced ? '*' : '~', name, std::move(what)});
        }
    if (change.other_networks) rows.push_back({'~', "network", "the public networks change"});
    for (auto const& row : live_change_rows(was, is)) rows.push_back({row.sign, row.name, row.what});
    if (change.other_fences) {
        auto const names = [](Spec const& s) {
            std::string all;
            for (auto const& f : s.fences) all += (all.empty() ? "" : ", ") + f.device.name;
            return all.empty() ? "none" : all;
        };
        rows.push_back({'~', "fence devices", names(was) == names(is) ? "their settings change" : fmt::format("{} -> {}", names(was), names(is))});
    }
    if (change.other_watchdog)
        rows.push_back({'~', "watchdog", fmt::format("{} -> {}", was.watchdog.device.empty() ? "none" : was.watchdog.device + " " + format_duration(was.watchdog.timeout),
                                                     is.watchdog.device.empty() ? "none" : is.watchdog.device + " " + format_duration(is.watchdog.timeout))});
    return rows;
}

}  // namespace

std::set<std::string> interrupted_by(ConfigChange const& change, Spec const& was) {
    std::set<std::string> all;
    auto const way = change.makes_way();
    auto const places = resources_by_name(was, way);
    for (auto const& name : way) {
        GroupSpec const& g = *places.at(name).group;
        for (auto const& needs_it : with_dependents(g, name))
            if (!change.dropped.contains(needs_it) && !change.replaced.contains(needs_it)) all.insert(needs_it);
    }
    return all;
}

// What the change means for the data of replicated resources.
static std::vector<std::string> replication_notes(Spec const& was, Spec const& is) {
    auto const place_of_data = [](ResourceSpec const& r) { return r.attributes.contains("data") ? r.attributes.at("data") : r.attributes.contains("cluster") ? r.attributes.at("cluster") : ""; };
    std::vector<std::string> notes;
    for (auto const& group : was.groups)
        for (auto const& old : group.resources) {
            if (!old.traits.replicated || old.traits.agent_replicates) continue;
            ResourceSpec const* const next = find_by_name(is, old.name).resource;
            if (!next)
                notes.push_back(fmt::format("Warning: the data of {} stays on both nodes, but clusterd forgets which copy is current. Note which node is the primary now. "
                                            "If you add the resource again or rename it, it stays offline until you run 'clusterctl copy use' on that node.", old.name));
            else if (place_of_data(old) != place_of_data(*next))
                notes.push_back(fmt::format("Warning: clusterd does not move the data of {}. If the new directory is empty, the database is empty.", old.name));
        }
    return notes;
}

std::string change_text(Configuration const& before, Configuration const& after, NodeAnswers const& answers, Paint const& paint) {
    Spec const &was = before.spec, &is = after.spec;
    ConfigChange const change = compare(was, is);
    if (!change.fixed.empty()) return fmt::format("These settings cannot be changed while the cluster is running: {}.\n", fmt::join(change.fixed, ", "));
    if (change.nothing() && before.telling == after.telling) return "The configurations differ only in formatting, comments or the version number.\n";
    auto rows = rows_of(change, was, is);
    add_telling(rows, before.telling, after.telling);
    std::size_t widest = 4;
    for (auto const& r : rows) widest = std::max(widest, r.name.size());
    std::string out;
    for (auto const& r : rows) {
        Tone const tone = r.sign == '+' ? Tone::good : r.sign == '-' ? Tone::bad : r.sign == '*' ? Tone::warn : Tone::plain;
        std::string const lead = fmt::format("{} {:<{}}  ", r.sign, r.name, widest);
        out += paint(tone, lead) + wrapped(printable(r.what), paint.width, static_cast<int>(lead.size())) + "\n";
    }
    out += "\n";
    for (auto const& note : live_change_notes(was, is)) out += wrapped(printable(note), paint.width, 2) + "\n";
    for (auto const& note : replication_notes(was, is)) out += wrapped(note, paint.width, 2) + "\n";
    out += changed_verdicts_text(was, is, answers, paint);
    auto const meanwhile = interrupted_by(change, was);
    if (!change.replaced.empty() || !meanwhile.empty()) {
        std::string line = "Will be stopped and started again: " + (change.replaced.empty() ? std::string() : listed(change.replaced));
        if (!meanwhile.empty()) line += (change.replaced.empty() ? "" : ", and ") + std::string("these dependent resources: ") + listed(meanwhile);
        out += wrapped(line, paint.width, 2) + "\n";
    }
    if (!change.dropped.empty()) out += wrapped("Will be stopped and removed: " + listed(change.dropped), paint.width, 2) + "\n";
    out += change.makes_way().empty() ? "No resource will be stopped.\n" : "All other resources keep running.\n";
    return out;
}

std::string change_json(Configuration const& before, Configuration const& after) {
    Spec const &was = before.spec, &is = after.spec;
    ConfigChange const change = compare(was, is);
    std::vector<Row> all;
    if (change.fixed.empty()) {
        all = rows_of(change, was, is);
        add_telling(all, before.telling, after.telling);
    }
    JsonArray rows;
    for (auto const& r : all) {
        char const* const kind = r.sign == '+' ? "added" : r.sign == '-' ? "dropped" : r.sign == '*' ? "replaced" : "in-place";
        rows.push_back(JsonObject{{"kind", kind}, {"name", r.name}, {"what", r.what}});
    }
    auto const list = [](auto const& names) { return JsonArray(names.begin(), names.end()); };
    return JsonObject{{"not_possible", list(change.fixed)}, {"changes", rows}, {"goes_offline_for_good", list(change.dropped)},
                      {"goes_offline_and_comes_back", list(change.replaced)}, {"interrupted_with_it", list(interrupted_by(change, was))}}.text();
}

}  // namespace clusterd::tool
