#include "clusterd/features/standby/duty/starts/start_ledger.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/copy_faults.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/warm.hpp"
#include "clusterd/wire/config_hash.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration unchecked_start_lasts = std::chrono::seconds(3);
constexpr std::size_t most_failed_starts = 100;

std::string start_definition(ResourceSpec const& resource, bool with_checks) {
    std::string text = resource.type;
    auto const add = [&text](std::map<std::string, std::string> const& attributes) {
        for (auto const& [name, value] : attributes)
            if (name != "trial") text.append("\n").append(name).append("=").append(value);
    };
    add(resource.attributes);
    if (with_checks)
        for (HealthSpec const& check : resource.health) add(check.attributes);
    return to_hex(hash_config(text));
}

}  // namespace

bool StartLedger::Attempt::has_succeeded(Instant now, ResourceSpec const& resource) const {
    if (online_since == forever) return false;
    return resource.health.empty() ? now - online_since >= unchecked_start_lasts : passed.count() >= resource.health.size();
}

FailedStart const* StartLedger::failure_of(std::string const& resource) const {
    auto const found = std::ranges::find(failed_.starts, resource, &FailedStart::resource);
    return found == failed_.starts.end() ? nullptr : &*found;
}

void StartLedger::forget(std::string const& resource) {
    if (std::erase_if(failed_.starts, [&](FailedStart const& each) { return each.resource == resource; }) != 0) changed_ = true;
}

void StartLedger::see(Instant now, Event const& event) {
    if (auto const* const changed = std::get_if<event::ResourceChanged>(&event)) take_state(now, *changed);
    if (auto const* const health = std::get_if<event::HealthResult>(&event)) take_health(now, *health);
    // A database's server is started again without a start of its resource.
    auto const* const copy = std::get_if<event::CopyObserved>(&event);
    if (copy == nullptr || !copy->state.attributes.contains(failed_start_key)) return;
    std::string const& error = copy->state.attributes.at(failed_start_key);
    for (FailedStart& start : failed_.starts)
        if (start.resource == copy->resource && std::exchange(start.cause, error) != error) changed_ = true;
}

void StartLedger::take_state(Instant now, event::ResourceChanged const& changed) {
    bool const online = changed.state == ResourceState::online;
    // The previous worker may have started it.
    if (online && changed.action != 0 && failure_of(changed.resource) != nullptr) attempts_.try_emplace(changed.resource);
    auto const found = attempts_.find(changed.resource);
    if (found == attempts_.end()) return;
    Attempt& attempt = found->second;
    if (online) {
        attempt.online_since = std::min(attempt.online_since, now);
        attempt.trouble.clear();
        news_ = true;
    } else {
        attempt.trouble = changed.message.empty() ? "the resource did not stay online" : changed.message;
        attempt.by_check = false;
    }
}

void StartLedger::take_health(Instant now, event::HealthResult const& health) {
    // A resource that was left running can be repaired without another start.
    if (FailedStart const* const failure = failure_of(health.resource);
        failure != nullptr && failure->by_check && health.result == Health::ok)
        attempts_.try_emplace(health.resource, Attempt{.online_since = now});
    auto const found = attempts_.find(health.resource);
    auto const check = static_cast<std::size_t>(health.check);
    if (found == attempts_.end() || check >= found->second.passed.size() || found->second.passed[check]) return;
    Attempt& attempt = found->second;
    if (health.result == Health::ok || health.result == Health::degraded) {
        attempt.passed.set(check);
        news_ = true;
    } else {
        attempt.trouble = "a health check never passed: " + health.message;
        attempt.by_check = true;
    }
}

void StartLedger::before(Instant now, Spec const& spec, Effect const& effect) {
    if (auto const* const action = std::get_if<effect::ResourceAction>(&effect)) {
        if (action->kind == ActionKind::start) attempts_[action->resource] = {};
        if (action->kind != ActionKind::stop && action->kind != ActionKind::kill) return;
        if (failure_of(action->resource) != nullptr) review(now, spec);
        take_stop(action->resource);
    } else if (auto const* const record = std::get_if<effect::RecordEvent>(&effect)) {
        if (record->kind == EventKind::restarted || record->kind == EventKind::restarts_used_up ||
            record->code == ReasonCode::warm_start_failed)
            take_failure(now, spec, record->resource);
    } else if (std::holds_alternative<effect::EmergencyStop>(effect)) {
        attempts_.clear();
    }
}

// A drill may stop the resource before its checks have run.
void StartLedger::take_stop(std::string const& resource) {
    auto const attempt = attempts_.extract(resource);
    if (!attempt || attempt.mapped().online_since == forever || !attempt.mapped().trouble.empty()) return;
    if (FailedStart const* const failure = failure_of(resource); failure != nullptr && !failure->by_check) forget(resource);
}

// A clone's failure is visible as long as it lasts. Without trouble, the failure was ordered by `clusterctl fail`.
void StartLedger::take_failure(Instant now, Spec const& spec, std::string const& name) {
    auto const entry = attempts_.extract(name);
    if (!entry || entry.mapped().trouble.empty()) return;
    forget(name);
    if (failed_.starts.size() >= most_failed_starts) return;
    Attempt const& attempt = entry.mapped();
    ResourceSpec const* const resource = find_by_name(spec, name).resource;
    if (resource == nullptr || is_clone(*resource) || attempt.has_succeeded(now, *resource)) return;
    failed_.starts.push_back({name, attempt.trouble, start_definition(*resource, attempt.by_check), attempt.by_check});
    changed_ = true;
}

void StartLedger::review(Instant now, Spec const& spec) {
    if (!std::exchange(news_, false)) return;
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& resource : group.resources) {
            auto const found = attempts_.find(resource.name);
            if (found == attempts_.end() || found->second.online_since == forever) continue;
            if (found->second.has_succeeded(now, resource)) {
                attempts_.erase(found);
                forget(resource.name);
            } else if (resource.health.empty()) {
                news_ = true;
            }
        }
    }
}

void StartLedger::configure(Spec const& spec, NodeIndex self) {
    auto const is_obsolete = [&](FailedStart const& start) {
        ResourceSpec const* const resource = find_by_name(spec, start.resource).resource;
        return resource == nullptr || !resource->possible[at(self)] ||
               start_definition(*resource, start.by_check) != start.definition;
    };
    if (std::erase_if(failed_.starts, is_obsolete) != 0) changed_ = true;
}

}  // namespace clusterd
