// See unfencing.hpp.
#include "clusterd/shell/unfencing.hpp"

#include "clusterd/core/fence_kind.hpp"
#include "clusterd/core/protection.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

constexpr std::uint64_t unfencing_action = std::uint64_t{1} << 61;  // Above the core's numbers. The round is added.

bool uses_shared_storage(ResourceSpec const& resource) {
    return resource.type == "disk" || resource.type == "filesystem" || waits_for_fence(resource);
}

}  // namespace

void Unfencing::configure(Spec const& spec) {
    std::map<std::string, Use> const before = std::exchange(users_, {});
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources) {
            if (!uses_shared_storage(resource) || !resource.possible[at(self_)]) continue;
            auto const known = before.find(resource.name);
            users_[resource.name] = known == before.end() ? Use::unknown : known->second;
        }
    std::erase_if(held_, [&](effect::ResourceAction const& start) { return !users_.contains(start.resource); });
    std::vector<FenceSpec> devices;
    std::copy_if(spec.fences.begin(), spec.fences.end(), std::back_inserter(devices),
                 [&](FenceSpec const& fence) { return fence.node == self_ && cuts_only_storage(fence.device); });
    if (devices == devices_) return;
    devices_ = std::move(devices);
    pending_.clear();
    problem_.clear();
    if (devices_.empty()) release_starts({});
    unfence_if_idle();
}

bool Unfencing::holds_back(effect::ResourceAction const& action) {
    auto const user = users_.find(action.resource);
    if (user == users_.end() || action.kind == ActionKind::prepare) return false;
    std::erase_if(held_, [&](effect::ResourceAction const& start) { return start.resource == action.resource; });
    if (action.kind != ActionKind::start) return false;
    if (devices_.empty() || any(Use::active)) {
        user->second = Use::active;
        return false;
    }
    held_.push_back(action);
    unfence_if_idle();
    return true;
}

bool Unfencing::take(event::ResourceChanged const& result) {
    if (auto const user = users_.find(result.resource); user != users_.end()) {
        Use const was = user->second;
        if (result.state == ResourceState::offline)
            user->second = Use::offline;
        else if (result.state == ResourceState::online)
            user->second = Use::active;
        else if (was == Use::offline)
            user->second = Use::unknown;
        if (was != Use::offline) unfence_if_idle();
        if (user->second == Use::active && pending_.empty()) release_starts({});
        return false;
    }
    if ((result.action & unfencing_action) == 0) return false;
    if (result.action != unfencing_action + round_ || pending_.erase(result.resource) == 0) return true;
    if (result.state != ResourceState::offline)
        failure_ = "fence device " + result.resource + " could not give this node access to the storage: " + result.message;
    if (pending_.empty()) finish();
    return true;
}

void Unfencing::routine_check() {
    unfence_if_idle();
    if (pending_.empty() && any(Use::unknown))
        release_starts("this node cannot be unfenced, because the state of another disk or filesystem here is unknown");
}

void Unfencing::emergency_stop() {
    held_.clear();
    pending_.clear();
    for (auto& [name, use] : users_) use = Use::unknown;
}

bool Unfencing::any(Use use) const {
    return std::any_of(users_.begin(), users_.end(), [&](auto const& user) { return user.second == use; });
}

void Unfencing::unfence_if_idle() {
    if (devices_.empty() || !pending_.empty() || any(Use::active) || any(Use::unknown)) return;
    ++round_;
    failure_.clear();
    for (FenceSpec const& fence : devices_) pending_.insert(fence.device.name);
    for (FenceSpec const& fence : devices_)
        callbacks_.perform({ActionKind::stop, fence.device.name, unfencing_action + round_, fence.timeout});
}

// Without unfencing there may be no reservation at all, and then fencing the peer would protect nothing. So the starts fail.
void Unfencing::finish() {
    if (failure_.empty() && !problem_.empty()) callbacks_.note(Severity::info, "this node has access to the storage again");
    if (!failure_.empty() && problem_.empty()) callbacks_.note(Severity::warning, failure_);
    problem_ = failure_;
    release_starts(problem_);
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
