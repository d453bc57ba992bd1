#include "clusterd/programs/worker/votes/fences.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/fence_kind.hpp"

#include <utility>

namespace clusterd {

namespace {
constexpr std::uint64_t looking = 1;  // the number of an action that only looks; the core's own begin above
constexpr std::uint64_t switching_on = std::uint64_t{1} << 62;
constexpr Duration look_timeout = std::chrono::seconds(20);
constexpr Duration unfencing_retry = std::chrono::seconds(5);
}  // namespace

Fences::Fences(Loop& loop, Hosts& hosts, NodeIndex self, Callbacks callbacks)
    : loop_(loop), hosts_(hosts), self_(self), callbacks_(std::move(callbacks)),
      unfencing_(self, {[this](effect::ResourceAction const& e) { hosts_.perform(e); }, callbacks_.refused,
                        callbacks_.note, callbacks_.status,
                        [this] { unfencing_retry_ = loop_.at(loop_.now().mono + unfencing_retry, [this] { unfencing_.retry(); }); }}) {}

void Fences::configure(Spec const& spec) {
    std::map<std::string, Device> before = std::exchange(devices_, {});
    order_.clear();
    permit_ = spec.timing.permit_with_drift();
    breaks_ties_ = spec.tiebreaker.kind == TiebreakerSpec::Kind::fence;
    for (auto const& f : spec.fences) {
        std::string const& name = f.device.name;
        order_.push_back(name);
        auto known = before.find(name);
        if (known != before.end() && known->second.spec == f) {
            devices_[name] = std::move(known->second);
            before.erase(known);
            continue;
        }
        Device& d = devices_[name];
        d.spec = f;
        d.shown.name = name;
        d.shown.node = f.node;
        if (f.node != self_ || cuts_only_storage(f.device)) d.next = loop_.at(loop_.now().mono, [this, name] { look(name); });
    }
    for (auto const& [name, d] : before)  // what comes of it isn't known to the new one, and the core waits for an answer
        if (d.fencing != 0) callbacks_.done({d.fencing, name, false, "the device's configuration changed during the fencing"});
    unfencing_.configure(spec);
}

void Fences::look(std::string const& name) {
    auto const it = devices_.find(name);
    if (it == devices_.end()) return;
    Device& d = it->second;
    d.next = loop_.at(loop_.now().mono + d.spec.every, [this, name] { look(name); });
    if (d.spec.node == self_) return unfencing_.routine_check();
    if (d.fencing == 0) hosts_.perform(effect::ResourceAction{ActionKind::probe, name, looking, std::min(std::max(look_timeout, d.spec.timeout / 2), d.spec.every)});
}

void Fences::perform(effect::Fence const& e) {
    auto const it = devices_.find(e.device);
    if (it == devices_.end()) return callbacks_.done({e.id, e.device, false, "the device is no longer configured"});
    unfencing_.retry();  // fence_scsi can remove a key only from a node that is registered
    it->second.fencing = e.id;
    it->second.asked = loop_.now().mono;
    it->second.confirmation.reset();
    it->second.shown.state = FenceState::fencing;
    hosts_.perform(effect::ResourceAction{ActionKind::start, e.device, looking + e.id, e.timeout});
}

Result<Done> Fences::switch_on(std::string const& node) {
    bool any = false, storage = false;
    for (auto const& [name, d] : devices_) {
        if (d.fencing != 0) return Error{"fence device " + name + " is fencing " + node + " right now. Wait for the result in 'clusterctl events', then try again"};
        if (d.spec.node != self_) (cuts_only_storage(d.spec.device) ? storage : any) = true;
    }
    if (!any && storage) return Error{"the fence devices of " + node + " cut only its storage access. " + node + " unfences itself when clusterd runs there"};
    if (!any) return Error{"there is no <fence node=\"" + node + "\"> in the configuration. Power on " + node + " manually"};
    for (auto const& [name, d] : devices_)
        if (d.spec.node != self_ && !cuts_only_storage(d.spec.device)) hosts_.perform(effect::ResourceAction{ActionKind::stop, name, switching_on, d.spec.timeout});
    return Done{};
}

bool Fences::take(event::ResourceChanged const& e) {
    if (unfencing_.take(e)) return true;
    auto const it = devices_.find(e.resource);
    if (it == devices_.end()) return false;
    Device& d = it->second;
    if (e.action == switching_on) {
        bool const done = e.state == ResourceState::offline && e.message == "on";
        std::string const why = e.state == ResourceState::offline ? "this node still uses the resource drivers of the previous version, which cannot power on a node" : e.message;
        if (done) callbacks_.note(Severity::info, reasons::fence_powered_on(d.spec.device.name));
        else callbacks_.note(Severity::warning, reasons::fence_power_on_failed(d.spec.device.name, why));
        return true;
    }
    d.shown.message = e.message;
    if (e.action == looking) {
        FenceState const now = e.state == ResourceState::offline || e.state == ResourceState::online ? FenceState::ready : FenceState::failed;
        FenceState const was = std::exchange(d.shown.state, d.fencing != 0 ? FenceState::fencing : now);
        d.shown.looked_wall_ms = loop_.now().wall_ms;
        if (now == was || d.fencing != 0) return true;
        if (now == FenceState::failed) callbacks_.note(Severity::warning, reasons::fence_device_unresponsive(d.spec.device.name, e.message));
        else if (was == FenceState::failed) callbacks_.note(Severity::info, reasons::fence_device_responds(d.spec.device.name));
    } else if (d.fencing != 0 && e.action == looking + d.fencing) {
        // Offline: the node may still be running (fence_device.hpp). This node was alone before it asked, so the peer's permit is over by then.
        // That is not so if the devices are the third vote, because the peer then renews its own permit.
        if (e.state == ResourceState::offline && breaks_ties_) d.shown.message = text_of(reasons::fence_agent_may_not_cut_power());
        if (e.state == ResourceState::offline && !breaks_ties_) d.confirmation = loop_.at(d.asked + permit_, [this, name = e.resource] { report(devices_.at(name), true); });
        else report(d, e.state == ResourceState::online);
    }
    return true;
}

void Fences::report(Device& d, bool fenced) {
    d.shown.state = fenced ? FenceState::ready : FenceState::failed;
    callbacks_.done({std::exchange(d.fencing, 0), d.spec.device.name, fenced, d.shown.message});
}

std::vector<FenceStatus> Fences::status() const {
    std::vector<FenceStatus> all;
    for (auto const& name : order_) all.push_back(devices_.at(name).shown);
    return all;
}

std::vector<std::string> Fences::problems() const {
    std::vector<std::string> all;
    for (auto const& name : order_) {
        Device const& d = devices_.at(name);
        if (d.spec.node != self_ && d.shown.state == FenceState::failed) all.push_back(text_of(reasons::fence_device_unresponsive(name, d.shown.message)));
    }
    if (!unfencing_.problem().empty()) all.push_back(unfencing_.problem());
    return all;
}

}  // namespace clusterd
