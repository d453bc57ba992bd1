// See counts.hpp.
#include "clusterd/adapters/metrics/counts.hpp"

#include "clusterd/core/model/names.hpp"

#include <algorithm>

namespace clusterd::metrics {

void Histogram::add(Duration took) {
    double const seconds = std::chrono::duration<double>(std::max(took, Duration{0})).count();
    auto const bucket = std::lower_bound(bounds_.begin(), bounds_.end(), seconds) - bounds_.begin();
    ++buckets_[static_cast<std::size_t>(bucket)];
    sum_ += seconds;
}

void Counts::recorded(FailoverRecord const& f) {
    Duration total{0};
    std::map<std::string, Duration> phases;  // of several resources that come online one after the other their sum
    for (auto const& p : f.phases) {
        Duration const took = std::chrono::milliseconds(std::max<std::int64_t>(p.ms, 0));
        total += took;
        std::string name = p.name.starts_with("online ") ? "online" : p.name.starts_with("offline ") ? "offline" : p.name;
        phases[std::move(name)] += took;
    }
    failovers.try_emplace(f.group, failover_times).first->second.add(total);
    for (auto const& [name, took] : phases) failover_phases.try_emplace({f.group, name}, failover_times).first->second.add(took);
}

void Counts::heartbeat(std::size_t link, Duration since_last, Duration interval, Duration lost) {
    if (link >= heartbeats.size()) heartbeats.resize(link + 1, Histogram(short_times));
    if (since_last <= lost) heartbeats[link].add(since_last - interval);
}

void Counts::check(Spec const& spec, event::HealthResult const& r) {
    auto it = checks.find({r.resource, r.check});
    if (it == checks.end()) {
        Found const f = find_by_name(spec, r.resource);
        if (!f.resource || static_cast<std::size_t>(r.check) >= f.resource->health.size()) return;
        it = checks.emplace(std::pair(r.resource, r.check), Check{.type = f.resource->health[static_cast<std::size_t>(r.check)].type}).first;
    }
    it->second.took.add(r.latency);
    ++it->second.results[static_cast<std::size_t>(r.result)];
}

void Counts::forget_all_but(Spec const& spec) {
    std::map<std::string, ResourceSpec const*> resources;
    std::map<std::string, GroupSpec const*> groups;
    for (auto const& g : spec.groups) {
        groups[g.name] = &g;
        for (auto const& r : g.resources)
            if (!r.health.empty()) resources[r.name] = &r;
    }
    std::erase_if(failovers, [&](auto const& each) { return !groups.contains(each.first); });
    std::erase_if(client_gaps, [&](auto const& each) { return !groups.contains(each.first); });
    std::erase_if(failover_phases, [&](auto const& each) { return !groups.contains(each.first.first); });
    std::erase_if(checks, [&](auto const& each) {
        auto const r = resources.find(each.first.first);
        auto const index = static_cast<std::size_t>(each.first.second);
        return r == resources.end() || index >= r->second->health.size() || r->second->health[index].type != each.second.type;
    });
}

}  // namespace clusterd::metrics
