#include "clusterd/programs/worker/permit/enforcement.hpp"

#include "clusterd/adapters/gate/pace.hpp"
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/freezing.hpp"
#include "clusterd/platform/guard/protocol.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/reach.hpp"

#include <utility>

namespace clusterd {
namespace {

GateOptions with_notices(GateOptions options, std::function<void(std::string const&)> notify) {
    options.notify = std::move(notify);
    return options;
}

}  // namespace

Enforcement::Enforcement(Loop& loop, GuardClient& guard, guard::Shared* shared, GateOptions gate, Callbacks callbacks)
    : loop_(loop),
      guard_(guard),
      shared_(shared),
      callbacks_(std::move(callbacks)),
      watchdog_(guard, [this](Reason const& why) { callbacks_.record(record_of(Severity::warning, EventKind::watchdog, why)); }),
      emergency_thread_(std::make_unique<IoThread>("emergency", loop)),
      port_gate_(loop,
                 with_notices(
                     gate, [this](std::string const& text) { record_gate_event(Severity::warning, reasons::gate_notice(text)); })),
      gate_(loop, with_notices(std::move(gate), [this](std::string const& text) {
                record_gate_event(Severity::warning, reasons::gate_notice(text));
            })) {
    gate_.on_late_installation([this] {
        protection_ = AddressProtection::gate;
        address_refusal_.clear();
        callbacks_.use_address_lifetimes(false);
        record_gate_event(Severity::info, reasons::gate_notice("the rules are installed now"));
    });
}

void Enforcement::set_permit(Instant end) {
    // The guard wakes up by itself at the end that it knows, so a plain renewal needs no message.
    bool const wake_guard = permit_end_ <= loop_.now().mono || end < permit_end_;
    permit_end_ = end;
    if (shared_ != nullptr) {
        shared_->permit_end_ns.store(end > loop_.now().mono ? end.ns : 0);
        if (wake_guard && end > loop_.now().mono) guard_.permit_began();
    }
    gate_.permit(end);
    port_gate_.permit(end);
    callbacks_.permit_to_hosts(effect::Permit{end});
}

void Enforcement::follow_timing(Duration permit) {
    gate::Pace const pace = gate::pace_for(permit, gate::kernel_tick());
    gate_.set_renewal_interval(pace.renew_every);
    gate_.set_margin(pace.margin);
    port_gate_.set_renewal_interval(pace.renew_every);
    port_gate_.set_margin(pace.margin);
    if (shared_ != nullptr && has_permit(loop_.now().mono)) guard_.permit_began();
}

void Enforcement::revoke_permit_at_guard() {
    if (shared_ != nullptr) shared_->permit_end_ns.store(0);
}

void Enforcement::set_addresses(std::vector<std::string> const& addresses, std::vector<std::string> const& interfaces) {
    has_addresses_ = !addresses.empty();
    gate_.add_interfaces(interfaces);
    if (auto const set = gate_.set_addresses(addresses); !set)
        record_gate_event(Severity::error, reasons::gate_update_failed(set.error()));
}

void Enforcement::require_gate(Duration permit) {
    bool const possible_now = protection_ == AddressProtection::impossible && permit >= shortest_permit_without_gate;
    bool const too_short_now = protection_ == AddressProtection::lifetimes && permit < shortest_permit_without_gate;
    if (protection_ != AddressProtection::not_needed && !possible_now && !too_short_now) return;
    address_refusal_.clear();
    protection_ = install_gate(permit);
}

// Without the gate, only its lifetime blocks an address while all of clusterd is frozen. That needs a long permit.
Enforcement::AddressProtection Enforcement::install_gate(Duration permit) {
    auto const opened = gate_.open();
    if (opened) return AddressProtection::gate;
    if (permit < shortest_permit_without_gate) {
        address_refusal_ =
            "ip-address resources need the address firewall (nftables), because the permit to run resources is shorter than 3 s: " +
            opened.error() +
            ". Install nftables on both nodes, or set a longer permit: <timing profile=\"wan\"/>, or permit=\"3s\" or more";
        return AddressProtection::impossible;
    }
    callbacks_.use_address_lifetimes(true);
    record_gate_event(Severity::warning, reasons::gate_unavailable(opened.error()));
    return AddressProtection::lifetimes;
}

std::string Enforcement::gate_problem() const {
    if (!has_addresses_ || gate_.state() == Gate::State::active || gate_.reason().empty()) return {};
    if (gate_.state() != Gate::State::unavailable) return "the address firewall (nftables) is not installed: " + gate_.reason();
    return gate_.reason() +
           ". If all clusterd processes freeze, a floating address stays on that node until its lifetime (valid_lft) expires";
}

void Enforcement::open_for_start(std::string const& address) {
    (void)gate_.allow(address);
}

void Enforcement::set_address_open(std::string const& address, bool open) {
    auto const changed = open ? gate_.allow(address) : gate_.disallow(address);
    if (!changed && gate_.state() != Gate::State::unavailable)
        record_gate_event(Severity::error, reasons::gate_update_failed(changed.error()));
}

void Enforcement::configure_ports(Spec const& spec, NodeIndex self) {
    std::set<std::string> resources;
    std::vector<PortGate::Reach> reaches;
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& resource : group.resources) {
            if (!resource.traits.replicated) continue;
            resources.insert(resource.name);
            auto const port = static_cast<std::uint16_t>(Attributes(resource.attributes).number("port", 0));
            if (auto const addresses = addresses_in_reach(spec, resource, self))
                reaches.push_back({resource.name, port, *addresses});
        }
    }
    std::vector<std::string> peer_addresses;
    for (LinkSpec const& link : spec.nodes[at(other(self))].links) peer_addresses.push_back(link.address);
    port_gate_.configure(std::move(resources), peer_addresses, std::move(reaches));
    sealed_ports_.configure(spec);
}

void Enforcement::set_copy_access(effect::CopyAccess const& access) {
    if (!access.armed)
        port_gate_.disarm(access.resource, access.port);
    else if (!is_stopping())  // Nothing may reopen what the emergency stop has closed.
        port_gate_.arm(access.resource, access.port, access.admit_until);
}

void Enforcement::close_everything() {
    callbacks_.cancel_waiting_starts();
    gate_.disallow_all();
    port_gate_.close_all();
    callbacks_.addresses_closed();
}

void Enforcement::set_freezable(std::vector<std::string> const& resources) {
    static_assert(most_frozen_resources <= guard::max_freezable);
    freezable_ = resources;
    guard_.may_freeze(resources);
}

void Enforcement::thaw() {
    guard_.thaw();
}

// Another thread waits for the guard's response, so that heartbeats continue meanwhile.
void Enforcement::begin_emergency_stop(bool freezes) {
    close_everything();
    if (!freezes && !freezable_.empty()) set_freezable({});
    stop_ = Stop::requested;
    emergency_thread_->run([this, back = emergency_thread_->back(), requested_at = loop_.now().mono] {
        auto const stopped = guard_.emergency_stop();
        // What was left may have exited since the guard responded. The guard has then reported that already.
        bool const done_since = shared_ != nullptr && shared_->emergency_done_ns.load() >= requested_at.ns;
        bool const proven = stopped || done_since;
        std::string const message = proven ? std::string() : stopped.error();
        back->post([this, proven, message] { stop_ended(StopSource::response, proven, message); });
    });
}

void Enforcement::guard_reported_stop(bool proven, std::string const& message) {
    stop_ended(StopSource::notification, proven, message);
}

// For a stop that this worker requested, the guard sends both a response and a notification, in either order.
void Enforcement::stop_ended(StopSource source, bool proven, std::string const& message) {
    // If another stop has begun since, that one will report.
    if (proven && shared_ != nullptr && shared_->emergency_done_ns.load() < shared_->emergency_begun_ns.load()) return;
    StopResult const result{shared_ != nullptr ? shared_->emergency_begun_ns.load() : 0, proven};
    bool const duplicate = source == StopSource::response ? stop_ == Stop::none : result.began_ns != 0 && result == last_stop_;
    if (duplicate) return;
    // Only a result that the core has received may make a later notification a duplicate.
    last_stop_ = result;
    stop_ = Stop::none;
    close_everything();
    bool const frozen = shared_ != nullptr && (shared_->granted.load() & guard::holds_frozen) != 0;
    if (!frozen && !freezable_.empty()) set_freezable({});  // The core forgets its list too.
    callbacks_.stopped(event::EmergencyStopped{proven, message, frozen});
}

void Enforcement::record_gate_event(Severity severity, Reason const& reason) const {
    callbacks_.record(record_of(severity, EventKind::address_gate, reason));
}

}  // namespace clusterd
