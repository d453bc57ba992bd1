#include "clusterd/core/placement/timeline.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/copy_orders.hpp"
#include "clusterd/core/model/copy_work.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/probation.hpp"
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
    if (auto const earlier = open_.find(group); earlier != open_.end()) {
        end(now, MoveOutcome::interrupted, text_of(reasons::move_overtaken(describe_cause(cause))), earlier->second);
        abandoned_.push_back(std::move(earlier->second.record));
    }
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

void Timelines::keep_arrivals(Now now, NodeIndex self) {
    for (auto& [group, o] : open_) {
        if (o.to == self) continue;
        end(now, MoveOutcome::interrupted, text_of(reasons::move_not_observed(o.record.to)), o);
        abandoned_.push_back(std::move(o.record));
    }
    std::erase_if(open_, [self](auto const& entry) { return entry.second.to != self; });
}

void Timelines::record_abandoned(Effects& out) {
    for (FailoverRecord& record : std::exchange(abandoned_, {})) out.push_back(effect::RecordFailover{std::move(record), true});
}

// Always returns true.
bool Timelines::end(Now now, MoveOutcome outcome, std::string problem, Open& o) {
    if (outcome != MoveOutcome::completed) o.record.phases.push_back({"unfinished", to_ms(now.mono - o.mark)});
    o.record.outcome = outcome;
    o.record.problem = std::move(problem);
    return true;
}

namespace {

// It, or what it needs, has given up, and the group does without.
bool done_without(GroupSpec const& g, ResourceSpec const& resource, Report const& r) {
    if (group_needs(resource, r.resources.at(resource.name))) return false;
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
    if (!g || d == acting.groups.end()) return end(now, MoveOutcome::interrupted, text_of(reasons::move_not_wanted()), o);
    o.wanted = o.wanted || d->second.wanted_online;
    bool const goes_elsewhere = d->second.owner != o.to && d->second.draining_to != o.to;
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
        bool const flushes = !o.stopped && reports[at(o.from)] && primary_prepares_move(*g, *reports[at(o.from)]);
        if (std::exchange(o.flushes, flushes) && !flushes) phase("prepare on " + name_of(spec, o.from), o.mark);
        bool const waits = !o.stopped && reports[at(o.from)] && r && !warmed_up(*g, *reports[at(o.from)], *r);
        if (std::exchange(o.prepares, waits) && !waits) phase("prepare on " + name_of(spec, o.to), o.mark);
        if (!o.stopped && reports[at(o.from)] && all_stopped(*g, *reports[at(o.from)])) {
            o.stopped = true;
            phase("offline on " + name_of(spec, o.from), o.mark);
        }
        if (goes_elsewhere) return end(now, MoveOutcome::cancelled, describe_cause(d->second.cause), o);
        if (d->second.owner != o.to && !begun_there) return false;
        o.handed_over = true;
        phase("decide", o.mark);
    }
    if (goes_elsewhere) return end(now, MoveOutcome::interrupted, text_of(reasons::move_overtaken(describe_cause(d->second.cause))), o);
    if (leaves_before_choice_of_copy(*g, acting, o.from, reports[at(o.from)])) return end(now, MoveOutcome::interrupted, text_of(reasons::move_awaits_copy()), o);
    return r && follow_start(now, *g, acting, *r, o);
}

bool Timelines::follow_start(Now now, GroupSpec const& g, Decision const& acting, Report const& target, Open& o) {
    GroupDecision const& decided = acting.groups.at(g.name);
    bool all = true;
    Reason obstacle;
    auto const down = with_dependents(g, decided.held_offline);
    for (auto const& resource : g.resources) {
        if (o.online.contains(resource.name) || !resource.possible[at(o.to)]) continue;
        auto const it = target.resources.find(resource.name);
        if (it == target.resources.end() || down.contains(resource.name)) continue;
        if (auto const hold = decided.holds.find(resource.name); hold != decided.holds.end() && hold->second.keeps_stopped()) continue;
        if (it->second.state != ResourceState::offline) o.starting.try_emplace(resource.name, now.mono);
        if (it->second.state == ResourceState::online) {
            o.online.insert(resource.name);
            o.record.phases.push_back({"online " + resource.name, to_ms(now.mono - o.starting.at(resource.name))});
            o.mark = now.mono;
        } else if (it->second.blocked) {
            o.starting.try_emplace(resource.name, now.mono);
            obstacle = reasons::cause_resource_blocked(resource.name, o.record.to, it->second.message);
        }
        all = all && (o.online.contains(resource.name) || done_without(g, resource, target));
    }
    if (all || !o.wanted) return end(now, MoveOutcome::completed, {}, o);
    if (!decided.wanted_online) return end(now, MoveOutcome::interrupted, text_of(reasons::move_not_wanted()), o);
    if (target.under != acting.id) return false;
    if (target.failed_groups.contains(g.name)) return end(now, MoveOutcome::failed, failed_start_text(o.record, target), o);
    if (obstacle) {
        o.record.outcome = MoveOutcome::waiting;
        o.record.problem = text_of(obstacle);
    }
    return false;
}

void Timelines::observe(Now now, Spec const& spec, Decision const& acting, std::array<Report const*, 2> const& reports, std::set<std::string> const* changed, Effects& out) {
    arrivals_.observe(now, acting, reports, changed, out);
    auto const look = [&](std::map<std::string, Open>::iterator it, GroupSpec const* g) {
        Open& o = it->second;
        if (g) o.place = static_cast<std::size_t>(g - spec.groups.data());
        o.record.from = name_of(spec, o.from);
        o.record.to = name_of(spec, o.to);
        if (!o.record.decision.exists()) o.record.decision = acting.id;
        MoveOutcome const before = o.record.outcome;
        bool const over = finished(now, spec, g, acting, reports, o);
        if (o.record.outcome != before) out.push_back(effect::RecordFailover{o.record, true});
        if (!over) return std::next(it);
        if (g && o.record.outcome == MoveOutcome::completed) arrivals_.add(now, *g, o.to, *reports[at(o.to)], std::move(o.record));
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
