#include "clusterd/features/standby/duty/trials/run_records.hpp"

#include "clusterd/wire/config_hash.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {

bool can_be_tried(ResourceSpec const& resource) {
    return resource.type == "service" || resource.type == "process";
}

std::string definition_of_group(GroupSpec const& group) {
    std::string text;
    auto const add = [&text](std::map<std::string, std::string> const& attributes) {
        for (auto const& [name, value] : attributes)
            if (name != "trial") text.append("\n").append(name).append("=").append(value);
    };
    for (ResourceSpec const& resource : group.resources) {
        text.append("\n").append(resource.type).append(" ").append(resource.name);
        add(resource.attributes);
        for (HealthSpec const& check : resource.health) add(check.attributes);
    }
    return to_hex(hash_config(text)).substr(0, 16);
}

RunRecords::RunRecords(GroupRecords const& stored) : since_ms_(stored.since_ms) {
    for (GroupRecord const& record : stored.groups) groups_[record.group] = record;
}

bool RunRecords::see(std::int64_t now_ms, Event const& event) {
    if (auto const* const changed = std::get_if<event::ResourceChanged>(&event)) {
        Progress& progress = progress_[changed->resource];
        if (changed->state != ResourceState::online) return std::exchange(progress, {}).is_online;
        if (std::exchange(progress.is_online, true)) return false;
        progress.proven_ms = now_ms;
        return has_good_news_ = true;
    }
    auto const* const health = std::get_if<event::HealthResult>(&event);
    auto const found = health != nullptr && health->result == Health::ok ? progress_.find(health->resource) : progress_.end();
    if (found == progress_.end()) return false;
    auto const check = static_cast<std::size_t>(health->check);
    if (check >= found->second.passed.size() || found->second.passed[check]) return false;
    found->second.passed.set(check);
    found->second.proven_ms = now_ms;
    return has_good_news_ = true;
}

// A database's server runs on both nodes, and what depends on it starts only after its promotion.
std::optional<std::int64_t> RunRecords::start_of(GroupSpec const& group, NodeIndex self) const {
    std::optional<std::int64_t> of_programs, of_others;
    for (ResourceSpec const& resource : group.resources) {
        if (resource.traits.replicated || !resource.possible[at(self)]) continue;
        auto const found = progress_.find(resource.name);
        if (found == progress_.end() || !found->second.is_online || found->second.passed.count() < resource.health.size())
            return std::nullopt;
        std::int64_t const started = found->second.is_seen_from_start ? found->second.proven_ms : 0;
        std::optional<std::int64_t>& earliest = can_be_tried(resource) ? of_programs : of_others;
        earliest = std::min(earliest.value_or(started), started);
    }
    return of_programs ? of_programs : of_others;
}

bool RunRecords::review(std::int64_t now_ms, Spec const& spec, Decision const& decision, NodeIndex self) {
    has_good_news_ = false;
    bool changed = false;
    std::map<std::string, GroupRecord> kept;
    for (GroupSpec const& group : spec.groups) {
        if (auto known = groups_.extract(group.name)) kept.insert(std::move(known));
        auto const decided = decision.groups.find(group.name);
        bool const is_owner = decided != decision.groups.end() && decided->second.owner == self;
        auto const started = is_owner ? start_of(group, self) : std::nullopt;
        if (started && seen_running_.insert(group.name).second) {
            GroupRecord& record = kept.try_emplace(group.name, GroupRecord{group.name}).first->second;
            if (*started != 0 || !record.is_running) {
                record.started_ms = *started;
                record.ran_as = definition_of_group(group);
            }
            record.ran_ms = now_ms;
            record.is_running = changed = true;
            record.is_compared = record.has_changed = false;
        } else if (!started && seen_running_.erase(group.name) != 0 && kept.contains(group.name)) {
            kept.at(group.name).ran_ms = now_ms;
            kept.at(group.name).is_running = false;
            changed = true;
        } else if (!is_owner && kept.contains(group.name)) {
            changed = std::exchange(kept.at(group.name).is_running, false) || changed;
        }
    }
    changed = changed || !groups_.empty();
    for (auto const& [name, removed] : std::exchange(groups_, std::move(kept))) seen_running_.erase(name);
    return changed;
}

bool RunRecords::renew(std::int64_t now_ms) {
    for (std::string const& group : seen_running_) of(group).ran_ms = now_ms;
    return !seen_running_.empty();
}

GroupRecords RunRecords::document() const {
    GroupRecords stored{since_ms_};
    for (auto const& [name, record] : groups_) stored.groups.push_back(record);
    return stored;
}

}  // namespace clusterd
