#include "clusterd/core/membership/fencing.hpp"

#include "clusterd/core/model/catalogue.hpp"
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
        problem_ = {};
    }
    if (v.alone_since == long_ago || v.certain || devices.empty() || !v.acting) {
        next_try_ = forever;
        problem_ = {};
        return;
    }
    bool const needed = std::any_of(v.spec.groups.begin(), v.spec.groups.end(), [&](GroupSpec const& g) {
        auto const d = v.acting->groups.find(g.name);
        return !v.leaving && !v.acting->paused[at(other(v.peer))] && d != v.acting->groups.end() && d->second.wanted_online && (d->second.owner == v.peer || (v.released && v.released->contains(g.name))) && waits_for_fence(g) && possible_now(g, *v.acting, other(v.peer));
    });
    bool const always = v.lost && std::any_of(devices.begin(), devices.end(), [](FenceSpec const* f) { return f->always; });
    if (id_ != 0) return;
    if (!(needed || always || ordered_ || v.breaks_tie)) {  // no longer: a try that is due would wake the node up for ever
        next_try_ = forever;
        problem_ = {};
        return;
    }
    if (!ordered_ && now.mono < v.patient_until) return;  // its disk cycles wake this node up long before
    if (next_try_ != forever && now.mono < next_try_) return;
    next_try_ = forever;
    device_ = std::min(device_, devices.size() - 1);
    // A node without its storage still serves its addresses until its permit expires. No permit of the peer's outlasts this moment, so a
    // confirmation that comes after it shortens nothing. Disk cycles and heartbeats wake this node up in the meantime.
    bool const storage = cuts_only_storage(devices[device_]->device);
    if (storage && now.mono <= v.alone_since + v.peer_permit) return;
    id_ = next_id_++;
    std::string const& peer = name_of(v.spec, v.peer);
    std::string const& name = devices[device_]->device.name;
    problem_ = storage ? reasons::fence_storage_pending(name, peer) : reasons::fence_power_pending(name, peer);
    Reason const request = storage ? reasons::fence_storage_requested(peer, name) : reasons::fence_power_requested(peer, name);
    out.push_back(record_of(Severity::warning, EventKind::fencing, request));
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
        problem_ = {};
        Reason const result = storage ? reasons::fence_storage_confirmed(peer, e.device) : reasons::fence_power_confirmed(peer, e.device);
        out.push_back(record_of(Severity::warning, EventKind::fenced, result));
        return true;
    }
    std::size_t const count = devices_of(spec, device->node).size();
    bool const last = ++device_ >= count;
    if (last) device_ = 0, in_vain_ = true;
    next_try_ = last ? now.mono + again_after : now.mono;
    problem_ = storage ? reasons::fence_storage_failed(e.device, peer, e.message) : reasons::fence_power_failed(e.device, peer, e.message);
    Reason const result = last ? reasons::fence_all_devices_failed(problem_, to_ms(again_after) / 1000, peer) : reasons::fence_trying_next_device(problem_);
    out.push_back(record_of(Severity::critical, EventKind::fencing_failed, result));
    return false;
}

}  // namespace clusterd
