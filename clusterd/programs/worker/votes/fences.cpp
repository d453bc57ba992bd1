#include "clusterd/programs/worker/votes/fences.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/fence_kind.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {

namespace {
constexpr std::uint64_t looking = 1;  // the number of an action that only looks; the core's own begin above
constexpr std::uint64_t switching_on = std::uint64_t{1} << 62;
constexpr Duration look_timeout = std::chrono::seconds(20);
constexpr Duration unfencing_retry = std::chrono::seconds(5);
constexpr char reported_living_peer_off[] = "the device reported \"off\" while the node was sending heartbeats; check its address and plug";

// The entry for a device whose fencing the peer has survived. A wrong outlet is on again after a reboot, so "on" does not clear it.
ResourceSpec survived_fencing(ResourceSpec device) {
    device.name += "@survived";
    return device;
}
}  // namespace

Fences::Fences(Loop& loop, Hosts& hosts, NodeIndex self, std::string state_dir, Callbacks callbacks)
    : loop_(loop), hosts_(hosts), self_(self), callbacks_(std::move(callbacks)),
      unfencing_(self, {[this](effect::ResourceAction const& e) { hosts_.perform(e); }, callbacks_.refused,
                        callbacks_.note, callbacks_.status,
                        [this] { unfencing_retry_ = loop_.at(loop_.now().mono + unfencing_retry, [this] { unfencing_.retry(); }); }}),
      distrusted_(std::move(state_dir)) {}

void Fences::configure(Spec const& spec) {
    std::map<std::string, Device> before = std::exchange(devices_, {});
    order_.clear();
    permit_ = spec.timing.permit_with_drift();
    suspect_ = spec.timing.suspect;
    peer_name_ = spec.nodes[at(other(self_))].name;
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
        d.distrusted = distrusted_.contains(f.device);
        if (d.distrusted) d.shown.state = FenceState::failed;
        if (f.node != self_ || cuts_only_storage(f.device)) look_at(d, loop_.now().mono);
    }
    for (auto const& [name, d] : before)  // what comes of it isn't known to the new one, and the core waits for an answer
        if (d.fencing != 0) callbacks_.done({d.fencing, name, false, "the device's configuration changed during the fencing"});
    unfencing_.configure(spec);
}

void Fences::look(std::string const& name) {
    auto const it = devices_.find(name);
    if (it == devices_.end()) return;
    Device& d = it->second;
    d.check_began = loop_.now().mono;
    look_at(d, d.check_began + d.spec.every);
    if (d.spec.node == self_) return unfencing_.routine_check();
    if (d.fencing != 0) return;
    d.off.asked_about = peer_life_.incarnation;
    d.comparison.reset();
    // A device that is slower than the interval delays the next check, and has not failed.
    Duration const patience = std::max(look_timeout, d.spec.timeout / 2);
    look_at(d, d.check_began + std::max(patience, d.spec.every));
    hosts_.perform(effect::ResourceAction{ActionKind::probe, name, looking, patience});
}

void Fences::look_at(Device& d, Instant when) {
    d.next = loop_.at(when, [this, name = d.spec.device.name] { look(name); });
}

void Fences::perform(effect::Fence const& e) {
    auto const it = devices_.find(e.device);
    if (it == devices_.end()) return callbacks_.done({e.id, e.device, false, "the device is no longer configured"});
    // It is not even called, because it could switch another machine off or on.
    if (it->second.distrusted) return callbacks_.done({e.id, e.device, false, reported_living_peer_off});
    it->second.off.asked_about = peer_life_.incarnation;
    it->second.comparison.reset();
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
        if (done) callbacks_.note(Severity::info, reasons::fence_powered_on(d.spec.device.name));
        else callbacks_.note(Severity::warning, reasons::fence_power_on_failed(d.spec.device.name, e.message));
        return true;
    }
    d.shown.message = e.message;
    if (e.action == looking) {
        take_check(d, e);
    } else if (d.fencing != 0 && e.action == looking + d.fencing) {
        d.off.at = loop_.now().mono;
        if (e.state == ResourceState::online && !e.message.empty()) callbacks_.note(Severity::warning, reasons::fence_power_on_failed(d.spec.device.name, e.message));
        // Offline: the node may still be running (fence_device.hpp). This node was alone before it asked, so the peer's permit is over by then.
        // That is not so if the devices are the third vote, because the peer then renews its own permit.
        if (e.state == ResourceState::offline && breaks_ties_) d.shown.message = text_of(reasons::fence_agent_may_not_cut_power());
        if (e.state == ResourceState::offline && !breaks_ties_) d.confirmation = loop_.at(d.asked + permit_, [this, name = e.resource] { report(devices_.at(name), true); });
        else if (e.state == ResourceState::online && !cuts_only_storage(d.spec.device)) confirm_when_silent(d);
        else report(d, e.state == ResourceState::online);
    }
    return true;
}

void Fences::take_check(Device& d, event::ResourceChanged const& e) {
    d.shown.looked_wall_ms = loop_.now().wall_ms;
    look_at(d, std::max(loop_.now().mono, d.check_began + d.spec.every));
    if (d.fencing != 0) return;
    bool const responds = e.state == ResourceState::offline || e.state == ResourceState::online;
    bool const off = responds && e.message == fence_status_off;
    if (d.distrusted && responds && !off && peer_life_.at > loop_.now().mono - suspect_ && !distrusted_.contains(survived_fencing(d.spec.device))) {
        d.distrusted = false;
        distrusted_.set(d.spec.device, false);
    }
    if (responds) d.shown.message = d.distrusted ? reported_living_peer_off : "";
    FenceState const now = responds && !d.distrusted ? FenceState::ready : FenceState::failed;
    FenceState const was = std::exchange(d.shown.state, now);
    if (now != was && now == FenceState::failed) callbacks_.note(Severity::warning, problem_of(d));
    else if (now != was && was == FenceState::failed) callbacks_.note(Severity::info, reasons::fence_device_responds(d.spec.device.name));
    d.off.at = loop_.now().mono;
    d.comparison.reset();
    if (off && !d.distrusted) compare_check(d);
}

// This continues while the peer is silent, so that the device is checked again as soon as the peer has started.
void Fences::compare_check(Device& d) {
    d.comparison = loop_.at(loop_.now().mono + suspect_ / 2, [this, name = d.spec.device.name] {
        Device& device = devices_.at(name);
        OffVerdict const verdict = judge_off_report(device.off, peer_life_, loop_.now().mono, suspect_);
        if (verdict == OffVerdict::contradicted) distrust(device);
        else if (verdict == OffVerdict::restarted) look_at(device, loop_.now().mono);
        else compare_check(device);
    });
}

// A device may report early, so the heartbeats have until the timeout to stop.
void Fences::confirm_when_silent(Device& d) {
    Instant const now = loop_.now().mono;
    if (d.off.asked_about == 0) d.off.asked_about = peer_life_.incarnation;  // A new worker cannot tell that the peer has restarted.
    OffVerdict const verdict = judge_off_report(d.off, peer_life_, now, suspect_);
    if (verdict == OffVerdict::silent || verdict == OffVerdict::restarted) return report(d, true);
    if (verdict == OffVerdict::contradicted && now >= d.asked + d.spec.timeout) {
        distrusted_.set(survived_fencing(d.spec.device), true);
        distrust(d);
        return report(d, false);
    }
    Instant const due = now + suspect_ / 4;
    d.comparison = loop_.at(due, [this, due, name = d.spec.device.name] {
        // A worker that was held up has not read its heartbeats yet, so that time is no silence.
        peer_life_.at = std::min(loop_.now().mono, peer_life_.at + (loop_.now().mono - due));
        confirm_when_silent(devices_.at(name));
    });
}

void Fences::distrust(Device& d) {
    d.distrusted = true;
    distrusted_.set(d.spec.device, true);
    d.shown.state = FenceState::failed;
    d.shown.message = reported_living_peer_off;
    callbacks_.note(Severity::error, problem_of(d));
}

Reason Fences::problem_of(Device const& d) const {
    std::string const& name = d.spec.device.name;
    return d.distrusted ? reasons::fence_device_contradicted(name, peer_name_) : reasons::fence_device_unresponsive(name, d.shown.message);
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
        if (d.spec.node != self_ && d.shown.state == FenceState::failed) all.push_back(text_of(problem_of(d)));
    }
    if (!unfencing_.problem().empty()) all.push_back(unfencing_.problem());
    return all;
}

}  // namespace clusterd
