#include "clusterd/core/copies/storage_health.hpp"

#include "clusterd/core/copies/standby_cost.hpp"
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/obstacles.hpp"
#include "clusterd/core/model/probation.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

// The watch names a stall sooner than this. The standby thus has time to test its own storage, and a test that is still
// unanswered is merely slow.
constexpr Duration storage_test_patience = std::chrono::seconds(5);
constexpr Duration full_storage_patience = std::chrono::seconds(10);
// A service may work on a full disk, so it must not wait for ever for a move that does not begin.
constexpr Duration full_storage_spares_for = std::chrono::minutes(1);
constexpr Duration held_command_lifetime = std::chrono::seconds(4);  // The duty repeats a command that it still needs.
constexpr Duration stop_on_hung_storage = std::chrono::seconds(10);
constexpr Duration stop_on_failed_storage = std::chrono::seconds(45);
constexpr Duration speed_test_interval = std::chrono::seconds(2);
constexpr Duration excuse_after_waiting = std::chrono::seconds(5);  // The application has a backlog of requests then.

bool fault_has_lasted(event::StorageObserved const& storage, GroupSpec const& group, Instant now) {
    if (storage.fault == StorageFault::none) return false;
    if (storage.fault == StorageFault::stalled) return now - storage.since >= group.storage_timeout;
    return now - storage.since >= (storage.fault == StorageFault::full ? full_storage_patience : storage_test_patience);
}

}  // namespace

void StorageHealth::configure(Spec const& spec) {
    spec_ = &spec;
    server_faults_.clear();
    for (auto& [name, group] : groups_) {
        GroupSpec const* const configured = group.spec = find_group(spec, name);
        std::erase_if(group.resources, [&](auto const& entry) {
            return configured == nullptr || find_by_name(spec, entry.first).group != configured;
        });
    }
    std::erase_if(groups_, [](auto const& entry) { return entry.second.resources.empty(); });
}

void StorageHealth::observe(event::StorageObserved const& observed) {
    Found const found = find_by_name(*spec_, observed.resource);
    if (found.resource == nullptr) return;
    Watched& group = groups_[found.group->name];
    group.spec = found.group;
    group.resources[observed.resource] = observed;
    if (observed.test_took * StandbyCost::times_slower > StandbyCost::shortest_wait)
        group.last_slow_test = std::max(group.last_slow_test, observed.tested + observed.test_took);
}

void StorageHealth::note_waiting_writes(std::string const& group, Instant now) {
    if (auto const found = groups_.find(group); found != groups_.end()) found->second.writes_waited = now;
}

void StorageHealth::note_server_fault(Now now, std::string const& group, std::string const& resource, std::string const& obstacle) {
    server_faults_[resource] = obstacle;
    Watched const* const watched = find(group);
    if (watched == nullptr || !watched->resources.contains(resource))
        reconciler_.note_storage(now, resource, {.obstacle = obstacle});
}

bool StorageHealth::is_quick(std::string const& group, Effects& out) {
    if (!groups_.contains(group)) return false;
    Watched& watched = groups_.at(group);
    if (watched.speed_requested <= now_ - speed_test_interval) {
        watched.speed_requested = now_;
        out.emplace_back(effect::TestStorage{});
    }
    Instant const recent = now_ - storage_test_patience;
    auto const is_tested = [recent](auto const& entry) { return entry.second.tested >= recent; };
    return !is_ill(group) && watched.last_slow_test < recent && std::ranges::all_of(watched.resources, is_tested);
}

void StorageHealth::advance(Now now, Rights const& rights, Decision const* decision) {
    now_ = now.mono;
    if (decision == nullptr) return;
    for (auto& [name, group] : groups_) {
        auto const placed = decision->groups.find(name);
        if (placed == decision->groups.end()) continue;
        weigh(group, rights, *decision, placed->second);
        tell_reconciler(now, group, placed->second);
    }
}

void StorageHealth::weigh(Watched& group, Rights const& rights, Decision const& decision, GroupDecision const& placed) const {
    group.worst = {};
    group.has_lasted = false;
    bool may_work = true;  // DRBD uses the peer's disk in place of one that has failed.
    for (auto const& [name, storage] : group.resources) {
        if (storage.fault == StorageFault::none || placed.held_offline.contains(name)) continue;
        ResourceSpec const& resource = *std::ranges::find(group.spec->resources, name, &ResourceSpec::name);
        if (!group_needs(resource, placed)) continue;
        may_work = may_work &&
                   (storage.fault == StorageFault::full || (storage.fault == StorageFault::failed && resource.traits.mirrored));
        if (storage.fault > group.worst.fault) group.worst = storage;
        group.has_lasted = group.has_lasted || fault_has_lasted(storage, *group.spec, now_);
    }
    bool const leaves = placed.draining_to == other(self_);
    group.spares_peer = rights.joined && possible_now(*group.spec, decision, other(self_));
    if (group.spares_peer && group.worst.fault != StorageFault::none && may_work && !leaves)
        group.spares_peer = now_ - group.worst.since < full_storage_spares_for && peer_could_serve(*group.spec, rights, decision);
    group.leaving_since = leaves && group.has_lasted ? std::min(group.leaving_since, now_) : forever;
}

bool StorageHealth::peer_could_serve(GroupSpec const& group, Rights const& rights, Decision const& decision) const {
    GroupDecision const& placed = decision.groups.at(group.name);
    if (rights.peer == nullptr || rights.peer->leaving || decision.paused[at(other(self_))]) return false;
    if (placed.maintenance_until != 0) return false;
    if (blocked_only_on(*spec_, group, placed, {rights.peer, rights.peer_networks_up}, {}) != nullptr) return false;
    ResourceSpec const* const database = replicated_resource(group);
    auto const copy = database != nullptr ? rights.peer->copies.find(database->name) : rights.peer->copies.end();
    return copy == rights.peer->copies.end() || copy->second.state.role != CopyRole::stopped;
}

// A standby is blocked by any fault, so that no group moves to it.
void StorageHealth::tell_reconciler(Now now, Watched const& group, GroupDecision const& placed) {
    for (auto const& [name, storage] : group.resources) {
        StorageTrouble trouble;
        if (storage.fault != StorageFault::none) {
            bool const has_lasted = fault_has_lasted(storage, *group.spec, now_);
            trouble = {.obstacle = has_lasted || placed.owner != self_ ? storage.message : "",
                       .excuses_checks = storage.fault == StorageFault::stalled,
                       .holds_starts = group.spares_peer && group.worst.fault != StorageFault::none,
                       .hurries_stops = has_lasted && group.spares_peer};
        }
        if (auto const found = server_faults_.find(name); found != server_faults_.end() && trouble.obstacle.empty())
            trouble.obstacle = found->second;
        trouble.excuses_checks = trouble.excuses_checks || group.writes_waited > now_ - excuse_after_waiting;
        reconciler_.note_storage(now, name, trouble);
    }
}

// The service may notice a fault before the watch does, so only a test that began after the request counts.
bool StorageHealth::may_mark(Watched const& group, Instant requested) const {
    if (!group.spares_peer) return true;
    if (group.worst.fault != StorageFault::none) return false;
    auto const is_tested = [requested](auto const& entry) { return entry.second.tested >= requested; };
    return std::ranges::all_of(group.resources, is_tested) || now_ - requested >= storage_test_patience;
}

bool StorageHealth::allows_mark(std::string const& group, std::string const& mark, Effects& out) {
    auto const found = groups_.find(group);
    if (found == groups_.end()) return true;
    if (std::exchange(found->second.mark, mark) != mark) {
        found->second.mark_requested = now_;
        out.emplace_back(effect::TestStorage{});
    }
    return may_mark(found->second, found->second.mark_requested);
}

// DRBD asks for a mark only when it has lost its peer, and gives up if the answer is late.
bool StorageHealth::holds(Command const& command, Effects& out) {
    if (command.verb != Verb::outdate || !command.on) return false;
    Found const target = find_by_name(*spec_, command.target);
    if (target.resource == nullptr || !target.resource->traits.copied || find(target.group->name) == nullptr) return false;
    auto const [held, is_new] = groups_.at(target.group->name).commands.try_emplace(command.target, HeldCommand{{}, forever, {}});
    if (!is_new) out.emplace_back(update_of(held->second.command.id, Outcome::refused, reasons::mark_needs_working_storage()));
    held->second.command = command;
    held->second.last_given = forever;
    return true;
}

std::vector<Command> StorageHealth::release_commands(Effects& out) {
    std::vector<Command> released;
    for (auto& [name, group] : groups_) {
        for (auto entry = group.commands.begin(); entry != group.commands.end();) {
            HeldCommand& held = entry->second;
            if (held.first_given == forever) out.emplace_back(effect::TestStorage{});
            held.first_given = std::min(held.first_given, now_);
            held.last_given = std::min(held.last_given, now_);
            bool const has_expired = now_ - held.last_given >= held_command_lifetime;
            bool const is_allowed = !has_expired && may_mark(group, held.first_given);
            if (has_expired) out.emplace_back(update_of(held.command.id, Outcome::refused, reasons::mark_needs_working_storage()));
            if (is_allowed) released.push_back(held.command);
            entry = has_expired || is_allowed ? group.commands.erase(entry) : std::next(entry);
        }
    }
    return released;
}

StorageHealth::Watched const* StorageHealth::find(std::string const& group) const {
    auto const found = groups_.find(group);
    return found == groups_.end() ? nullptr : &found->second;
}

bool StorageHealth::is_ill(std::string const& group) const {
    Watched const* const watched = find(group);
    return watched != nullptr && watched->worst.fault != StorageFault::none;
}

bool StorageHealth::may_recover(std::string const& group) const {
    Watched const* const watched = find(group);
    return watched != nullptr && watched->worst.fault == StorageFault::stalled && !watched->has_lasted;
}

bool StorageHealth::is_abandoned(std::string const& group) const {
    Watched const* const watched = find(group);
    return watched != nullptr && watched->has_lasted && watched->spares_peer;
}

std::string StorageHealth::stuck_resource(std::string const& group) const {
    Watched const* const watched = find(group);
    if (watched == nullptr || watched->leaving_since == forever) return {};
    Duration const patience = watched->worst.fault == StorageFault::stalled ? stop_on_hung_storage : stop_on_failed_storage;
    return now_ - watched->leaving_since >= patience ? watched->worst.resource : "";
}

bool StorageHealth::anything_stuck() const {
    return std::ranges::any_of(groups_, [this](auto const& entry) { return !stuck_resource(entry.first).empty(); });
}

}  // namespace clusterd
