#include "clusterd/core/membership/fencing.hpp"

#include "clusterd/core/model/fence_kind.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"

#include <algorithm>

namespace clusterd {

namespace {

constexpr Duration again_after = std::chrono::seconds(10);  // once every device has failed

std::vector<FenceSpec const*> devices_of(Spec const& spec, NodeIndex node) {
    std::vector<FenceSpec const*> all;
    for (auto const& f : spec.fences)
        if (f.node == node) all.push_back(&f);
    return all;
}

}  // namespace

void Fencing::observe(Now now, View const& v, Effects& out) {
    auto const devices = devices_of(v.spec, v.peer);
    if (v.alone_since != asked_since_) {  // another time as alone, or none: what was asked before is void
        id_ = 0;
        device_ = 0;
        asked_since_ = v.alone_since;
        next_try_ = forever;
        ordered_ = false;
        in_vain_ = v.alone_since != long_ago && devices.empty();
        off_since_ = forever;
        problem_.clear();
    }
    if (v.alone_since == long_ago || v.certain || devices.empty() || !v.acting) {
        next_try_ = forever;
        problem_.clear();
        return;
    }
    bool const needed = std::any_of(v.spec.groups.begin(), v.spec.groups.end(), [&](GroupSpec const& g) {
        auto const d = v.acting->groups.find(g.name);
        return !v.leaving && !v.acting->paused[at(other(v.peer))] && d != v.acting->groups.end() && d->second.wanted_online && (d->second.owner == v.peer || (v.released && v.released->contains(g.name))) && waits_for_fence(g) && possible_now(g, *v.acting, other(v.peer));
    });
    bool const always = v.lost && std::any_of(devices.begin(), devices.end(), [](FenceSpec const* f) { return f->always; });
    if (id_ != 0) return;
    if (!(needed || always || ordered_)) {  // no longer: a try that is due would wake the node up for ever
        next_try_ = forever;
        problem_.clear();
        return;
    }
    if (!ordered_ && now.mono < v.patient_until) return;  // its disk cycles wake this node up long before
    if (next_try_ != forever && now.mono < next_try_) return;
    next_try_ = forever;
    device_ = std::min(device_, devices.size() - 1);
    // A node without its storage still serves its addresses until its permit expires. No permit of the peer's outlasts this moment, so a
    // confirmation that comes after it shortens nothing. Disk cycles and heartbeats wake this node up in the meantime.
    bool const storage = cuts_only_storage(devices[device_]->device);
    if (storage && now.mono <= v.alone_since + v.spec.timing.permit_with_drift()) return;
    id_ = next_id_++;
    std::string const& peer = name_of(v.spec, v.peer);
    problem_ = devices[device_]->device.name + (storage ? " is cutting " + peer + " off from the storage" : " is switching " + peer + " off");
    out.push_back(effect::RecordEvent{Severity::warning, "", "", peer + " is lost: " + devices[device_]->device.name + (storage ? " is asked to cut it off from the storage" : " is asked to switch it off"), EventKind::fencing});
    out.push_back(effect::Fence{id_, devices[device_]->device.name, devices[device_]->timeout});
}

bool Fencing::done(Now now, event::FenceDone const& e, Spec const& spec, Effects& out) {
    if (e.id == 0 || e.id != id_) return false;
    id_ = 0;
    auto const device = std::find_if(spec.fences.begin(), spec.fences.end(), [&](FenceSpec const& f) { return f.device.name == e.device; });
    if (device == spec.fences.end()) return false;  // another configuration counts by now
    std::string const& peer = name_of(spec, device->node);
    bool const storage = cuts_only_storage(device->device);
    if (e.ok) {
        in_vain_ = false;
        confirmed(now);
        problem_.clear();
        out.push_back(effect::RecordEvent{Severity::warning, "", "", peer + (storage ? " is cut off from the storage: " : " is off: ") + e.device + " has confirmed it", EventKind::fenced});
        return true;
    }
    std::size_t const count = devices_of(spec, device->node).size();
    bool const last = ++device_ >= count;
    if (last) device_ = 0, in_vain_ = true;
    next_try_ = last ? now.mono + again_after : now.mono;
    problem_ = e.device + (storage ? " could not cut " + peer + " off from the storage: " : " could not switch " + peer + " off: ") + e.message;
    out.push_back(effect::RecordEvent{Severity::critical, "", "", problem_ + (last ? "; tried again in 10 s. If " + peer + " is certainly off: clusterctl fence confirm " + peer : "; the next device is tried"),
                                      EventKind::fencing_failed});
    return false;
}

}  // namespace clusterd
