#include "clusterd/core/placement/arrivals.hpp"

#include "clusterd/core/model/catalogue.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {

std::string failed_start_text(FailoverRecord const& move, Report const& target) {
    std::string const& resource = target.failed_groups.at(move.group);
    auto const found = target.resources.find(resource);
    return text_of(reasons::move_start_failed(resource, move.to, found == target.resources.end() ? "" : found->second.message));
}

void Arrivals::add(Now now, GroupSpec const& group, NodeIndex node, Report const& report, FailoverRecord move) {
    Arrival& arrival = groups_[group.name] = {std::move(move), node};
    for (ResourceSpec const& resource : group.resources) {
        auto const found = report.resources.find(resource.name);
        if (found == report.resources.end() || found->second.stopped) continue;
        Start start{.has_checks = !resource.health.empty()};
        if (!is_proven(now, found->second, start)) arrival.unproven[resource.name] = start;
    }
}

bool Arrivals::is_proven(Now now, ResourceReport const& report, Start& start) {
    bool const online = report.state == ResourceState::online;
    if (!start.has_checks && start.online_since <= now.mono - std::chrono::seconds(1)) return true;
    start.online_since = online ? std::min(start.online_since, now.mono) : forever;
    return online && (report.health == Health::ok || report.health == Health::degraded);
}

bool Arrivals::is_settled(Now now, Decision const& acting, Report const* report, Arrival& arrival, Effects& out) {
    auto const decided = acting.groups.find(arrival.move.group);
    if (report == nullptr || decided == acting.groups.end() || !decided->second.wanted_online) return true;
    for (auto start = arrival.unproven.begin(); start != arrival.unproven.end();) {
        auto const found = report->resources.find(start->first);
        bool const proven = found == report->resources.end() || is_proven(now, found->second, start->second);
        start = proven ? arrival.unproven.erase(start) : std::next(start);
    }
    auto const failed = report->failed_groups.find(arrival.move.group);
    if (failed == report->failed_groups.end())
        return arrival.unproven.empty() || decided->second.draining_to.value_or(decided->second.owner) != arrival.node;
    if (!arrival.unproven.contains(failed->second) || report->resources.at(failed->second).blocked) return true;
    arrival.move.outcome = MoveOutcome::failed;
    arrival.move.problem = failed_start_text(arrival.move, *report);
    out.push_back(effect::RecordFailover{arrival.move, true});
    return true;
}

void Arrivals::observe(Now now, Decision const& acting, std::array<Report const*, 2> const& reports,
                       std::set<std::string> const* changed, Effects& out) {
    auto const look = [&](auto entry) {
        return is_settled(now, acting, reports[at(entry->second.node)], entry->second, out) ? groups_.erase(entry)
                                                                                            : std::next(entry);
    };
    if (changed == nullptr) {
        for (auto entry = groups_.begin(); entry != groups_.end();) entry = look(entry);
        return;
    }
    for (std::string const& name : *changed)
        if (auto const entry = groups_.find(name); entry != groups_.end()) look(entry);
}

}  // namespace clusterd
