#include "clusterd/programs/worker/votes/unfencing.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/fence_kind.hpp"
#include "clusterd/core/model/protection.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

constexpr std::uint64_t unfencing_action = std::uint64_t{1} << 61;  // Above the core's numbers. The round is added.

bool uses_shared_storage(ResourceSpec const& resource) {
    return resource.traits.on_shared_disk || waits_for_fence(resource);
}

}  // namespace

void Unfencing::configure(Spec const& spec) {
    std::map<std::string, Use> const before = std::exchange(users_, {});
    storage_.clear();
    guarded_.clear();
    for (GroupSpec const& group : spec.groups) {
        bool const guarded = waits_for_fence(group);
        for (ResourceSpec const& resource : group.resources) {
            if (!uses_shared_storage(resource)) continue;
            storage_.insert(resource.name);
            if (!resource.possible[at(self_)]) continue;
            if (guarded) guarded_.insert(resource.name);
            auto const known = before.find(resource.name);
            users_[resource.name] = known == before.end() ? Use::unknown : known->second;
        }
    }
    if (!any(Use::active) && !any(Use::unknown)) no_leftovers_ = true;
    std::erase_if(held_, [&](effect::ResourceAction const& start) { return !users_.contains(start.resource); });
    configure_devices(spec);
}

void Unfencing::configure_devices(Spec const& spec) {
    std::vector<FenceSpec> devices, peer_devices;
    for (FenceSpec const& fence : spec.fences)
        if (cuts_only_storage(fence.device)) (fence.node == self_ ? devices : peer_devices).push_back(fence);
    if (devices == devices_ && peer_devices == peer_devices_) return;
    devices_ = std::move(devices);
    peer_devices_ = std::move(peer_devices);
    pending_.clear();
    problem_ = {};
    registered_ = postponed_ = false;
    if (devices_.empty()) release_starts({});
    advance();
}

bool Unfencing::holds_back(effect::ResourceAction const& action) {
    auto const user = users_.find(action.resource);
    if (user == users_.end() || action.kind == ActionKind::prepare) return false;
    std::erase_if(held_, [&](effect::ResourceAction const& start) { return start.resource == action.resource; });
    if (action.kind != ActionKind::start) return false;
    if (!any(Use::active)) registered_ = false;  // An idle node may have been fenced without noticing.
    bool const hold = !devices_.empty() && !registered_ && guarded_.contains(action.resource);
    if (hold)
        held_.push_back(action);
    else
        user->second = Use::active;
    advance();
    return hold;
}

bool Unfencing::take(event::ResourceChanged const& result) {
    if (auto const user = users_.find(result.resource); user != users_.end()) {
        observe(user->second, result.state);
        return false;
    }
    if ((result.action & unfencing_action) == 0) return false;
    if (result.action != unfencing_action + round_ || pending_.erase(result.resource) == 0) return true;
    if (step_ == Step::unfence && result.state != ResourceState::offline)
        failure_ = reasons::unfencing_failed(result.resource, result.message);
    if (step_ != Step::unfence && result.state != ResourceState::online)
        failure_ = result.state == ResourceState::offline ? reasons::fence_device_reports_off(result.resource)
                                                          : reasons::fence_device_unresponsive(result.resource, result.message);
    if (pending_.empty()) end_step();
    return true;
}

void Unfencing::observe(Use& use, ResourceState state) {
    Use const was = use;
    if (state == ResourceState::offline)
        use = Use::offline;
    else if (state == ResourceState::online)
        use = Use::active;
    else if (was == Use::offline)
        use = Use::unknown;
    if (use == was) return;
    if (use != Use::offline) no_leftovers_ = false;  // It was not started through holds_back().
    if (!any(Use::active) && !any(Use::unknown)) {
        no_leftovers_ = true;
        registered_ = false;
    }
    advance();
}

void Unfencing::routine_check() {
    if (!any(Use::active)) registered_ = false;
    advance();
    if (pending_.empty() && any(Use::unknown))
        release_starts(
            "this node cannot be unfenced (regain access to shared storage), because the state of another disk or filesystem on "
            "this node is unknown");
}

void Unfencing::retry() {
    if (step_ == Step::check_peer && callbacks_.status().role == Role::alone) pending_.clear();  // The result no longer matters.
    advance();
}

void Unfencing::emergency_stop() {
    held_.clear();
    pending_.clear();
    no_leftovers_ = users_.empty();
    registered_ = postponed_ = false;
    for (auto& [name, use] : users_) use = Use::unknown;
}

bool Unfencing::any(Use use) const {
    return std::any_of(users_.begin(), users_.end(), [&](auto const& user) { return user.second == use; });
}

// If both nodes are about to start storage, neither waits for the other: each registers before its own start.
bool Unfencing::may_lock_out_peer(Status const& status) const {
    if (status.role != Role::joined) return status.role != Role::alone;
    for (GroupStatus const& group : status.groups)
        for (ResourceStatus const& resource : group.resources) {
            if (group.owner == self_ || !storage_.contains(resource.name)) continue;
            ResourceState const state = resource.report.state;
            bool const unused = state == ResourceState::offline || state == ResourceState::online_pending;
            if (!unused || (group.wanted_online && held_.empty())) return true;
        }
    return false;
}

void Unfencing::advance(bool peer_is_registered) {
    if (devices_.empty() || !pending_.empty() || registered_) return;
    if (any(Use::active) && !no_leftovers_) return begin(Step::check_self);
    if (any(Use::unknown)) return;
    Status const status = callbacks_.status();
    if (any(Use::active) && status.permit_remaining_ms <= 0) return callbacks_.retry_later();
    if (peer_is_registered || !may_lock_out_peer(status)) return begin(Step::unfence);
    if (peer_devices_.empty()) return postpone("the other node has no such fence device");
    begin(Step::check_peer);
}

void Unfencing::begin(Step step) {
    step_ = step;
    ++round_;
    failure_ = {};
    std::vector<FenceSpec> const& devices = step == Step::check_peer ? peer_devices_ : devices_;
    ActionKind const kind = step == Step::unfence ? ActionKind::stop : ActionKind::probe;
    for (FenceSpec const& fence : devices) pending_.insert(fence.device.name);
    for (FenceSpec const& fence : devices) callbacks_.perform({kind, fence.device.name, unfencing_action + round_, fence.timeout});
}

void Unfencing::end_step() {
    if (step_ == Step::check_peer)
        return !failure_ || !may_lock_out_peer(callbacks_.status()) ? advance(!failure_) : postpone(text_of(failure_));
    if (step_ == Step::unfence) return finish(failure_);
    if (no_leftovers_) return advance();  // The resources have stopped meanwhile.
    if (!failure_) return finish({});
    finish(reasons::unfencing_needs_offline_storage(failure_));
}

// The peer usually registers within moments, so the first attempt reports nothing.
void Unfencing::postpone(std::string const& reason) {
    callbacks_.retry_later();
    if (callbacks_.status().role != Role::joined || !std::exchange(postponed_, true)) return;
    finish(reasons::unfencing_would_lock_out_peer(reason));
}

// Without unfencing there may be no reservation at all, and then fencing the peer would protect nothing. So the held starts fail.
void Unfencing::finish(Reason const& failure) {
    if (!failure && problem_) callbacks_.note(Severity::info, reasons::unfencing_recovered());
    if (failure && !problem_) callbacks_.note(Severity::warning, failure);
    problem_ = failure;
    registered_ = !failure;
    if (registered_) postponed_ = false;
    release_starts(problem());
}

void Unfencing::release_starts(std::string const& refusal) {
    for (effect::ResourceAction const& start : std::exchange(held_, {})) {
        if (!refusal.empty()) {
            callbacks_.refuse({start.resource, start.action, ResourceState::failed, refusal, false});
            continue;
        }
        users_[start.resource] = Use::active;
        callbacks_.perform(start);
    }
}

}  // namespace clusterd
