#include "clusterd/core/placement/timeline.hpp"

#include "clusterd/core/model/copy_orders.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/placement/group_cause.hpp"
#include "clusterd/core/placement/planner.hpp"
#include "clusterd/core/model/warm.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {

std::vector<Phase> takeover_phases(TakeoverTimes const& t) {
    std::vector<Phase> phases{{"detect", to_ms(t.seeking - t.heard)}, {"arbitrate", to_ms(t.alone - t.seeking)}};
    Instant mark = t.alone;
    auto const until = [&](char const* name, Instant end) {
        end = std::clamp(end, mark, t.now);
        phases.push_back({name, to_ms(end - mark)});
        mark = end;
    };
    bool const confirmed = t.off >= t.alone && t.off <= t.now;
    bool const shortened = confirmed && t.off < t.permit_over;  // off before its permits were over: nobody waited for those
    if (!shortened) until("permit wait", t.permit_over);
    if (shortened || (confirmed && t.waits_for_fence)) until("fence", t.off);
    until("decide", t.now);
    return phases;
}

void Timelines::begin(Now now, std::string const& group, NodeIndex from, NodeIndex to, std::string const& cause, Instant origin, std::vector<Phase> known) {
    Open o;
    o.from = from;
    o.to = to;
    o.record.group = group;
    o.record.cause = describe_cause(cause);
    o.record.start_wall_ms = now.wall_ms - to_ms(now.mono - origin);
    o.handed_over = !known.empty();
    o.record.phases = std::move(known);
    o.mark = now.mono;
    open_[group] = std::move(o);
}

void Timelines::keep_arrivals(NodeIndex self) {
    std::erase_if(open_, [self](auto const& entry) { return entry.second.to != self; });
}

namespace {

// It, or what it needs, has given up, and the group does without.
bool done_without(GroupSpec const& g, ResourceSpec const& resource, Report const& r) {
    if (resource.affects_group) return false;
    auto const needed = with_dependencies(g, resource.name);
    return std::any_of(needed.begin(), needed.end(), [&r](std::string const& name) {
        auto const it = r.resources.find(name);
        return it != r.resources.end() && it->second.state == ResourceState::failed && it->second.retry_wall_ms != 0;
    });
}

// A node that stops would otherwise wait for a start that needs an operator.
bool leaves_before_choice_of_copy(GroupSpec const& g, Decision const& acting, NodeIndex from, Report const* report) {
    ResourceSpec const* const replicated = report && report->leaving ? replicated_resource(g) : nullptr;
    if (!replicated) return false;
    auto const record = acting.copies.find(replicated->name);
    return record == acting.copies.end() || CopyOrders::read(record->second.properties).undecided[at(from)];
}

}  // namespace

bool Timelines::finished(Now now, Spec const& spec, GroupSpec const* g, Decision const& acting, std::array<Report const*, 2> const& reports, Open& o) {
    auto const d = acting.groups.find(o.record.group);
    if (!g || d == acting.groups.end()) return true;
    auto const phase = [&](std::string name, Instant since) {
        o.record.phases.push_back({std::move(name), to_ms(now.mono - since)});
        o.mark = now.mono;
    };
    Report const* r = reports[at(o.to)];
    // Named in advance it begins before the decision that it owns the group.
    bool const begun_there = o.stopped && r && d->second.draining_to == o.to && std::any_of(g->resources.begin(), g->resources.end(), [&](ResourceSpec const& s) {
        auto const it = r->resources.find(s.name);
        return it != r->resources.end() && !it->second.stopped && it->second.state != ResourceState::unknown;
    });
    if (!o.handed_over) {
        bool const waits = !o.stopped && reports[at(o.from)] && r && !warmed_up(*g, *reports[at(o.from)], *r);
        if (std::exchange(o.prepares, waits) && !waits) phase("prepare on " + name_of(spec, o.to), o.mark);
        if (!o.stopped && reports[at(o.from)] && all_stopped(*g, *reports[at(o.from)])) {
            o.stopped = true;
            phase("offline on " + name_of(spec, o.from), o.mark);
        }
        o.called_off = d->second.owner != o.to && d->second.draining_to != o.to;
        if (d->second.owner != o.to && !begun_there) return o.called_off;
        o.handed_over = true;
        phase("decide", o.mark);
    }
    if (d->second.owner != o.to && d->second.draining_to != o.to) return true;  // already on its way elsewhere
    if (leaves_before_choice_of_copy(*g, acting, o.from, reports[at(o.from)])) return o.called_off = true;
    if (!r) return false;
    bool all = true;
    auto const down = with_dependents(*g, d->second.held_offline);
    for (auto const& resource : g->resources) {
        if (o.online.contains(resource.name)) continue;
        auto const it = r->resources.find(resource.name);
        if (it == r->resources.end() || down.contains(resource.name)) continue;
        if (it->second.state != ResourceState::offline) {
            Instant const since = o.starting.try_emplace(resource.name, now.mono).first->second;
            if (it->second.state == ResourceState::online && o.online.insert(resource.name).second) phase("online " + resource.name, since);
        }
        all = all && (o.online.contains(resource.name) || done_without(*g, resource, *r));
    }
    return all || !d->second.wanted_online || (r->failed_groups.contains(g->name) && r->under == acting.id);
}

void Timelines::observe(Now now, Spec const& spec, Decision const& acting, std::array<Report const*, 2> const& reports, std::set<std::string> const* changed, Effects& out) {
    auto const look = [&](std::map<std::string, Open>::iterator it, GroupSpec const* g) {
        Open& o = it->second;
        if (g) o.place = static_cast<std::size_t>(g - spec.groups.data());
        if (!finished(now, spec, g, acting, reports, o)) return std::next(it);
        o.record.from = name_of(spec, o.from);
        o.record.to = name_of(spec, o.to);
        if (!o.called_off) out.push_back(effect::RecordFailover{o.record, true});
        return open_.erase(it);
    };
    if (changed) {
        for (auto const& name : *changed) {
            auto const it = open_.find(name);
            if (it == open_.end()) continue;
            std::size_t const place = it->second.place;
            look(it, place < spec.groups.size() && spec.groups[place].name == name ? &spec.groups[place] : find_group(spec, name));
        }
        return;
    }
    if (open_.empty()) return;
    GroupsByName const groups = groups_by_name(spec);
    for (auto it = open_.begin(); it != open_.end();) {
        auto const g = groups.find(it->first);
        it = look(it, g == groups.end() ? nullptr : g->second);
    }
}

}  // namespace clusterd
