#include "clusterd/programs/worker/standby/floating_addresses.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/programs/worker/configuration/local_network.hpp"
#include "config/text/interfaces.hpp"
#include "config/text/values.hpp"

#include <algorithm>
#include <iterator>

namespace clusterd {
namespace {

constexpr std::size_t most_peer_macs = 1023;

}  // namespace

FloatingAddresses::FloatingAddresses(NodeIndex self, Uses uses)
    : self_(self),
      uses_(uses),
      node_name_(uses.node.spec().nodes[at(self)].name),
      keeper_(uses.loop, uses.node.spec().nodes[at(other(self))].name,
              {.announce = [this](std::string const& resource, int times) { uses_.hosts.announce(resource, times); },
               .record = [this](effect::RecordEvent const& event) { uses_.recorder.record(event); },
               .own_macs_changed = [this] { send_own_macs(); }}),
      interfaces_(
          uses.loop, [this] { interfaces_changed(); },
          [this](std::string const& why) {
              uses_.recorder.record(Severity::warning, EventKind::start_warning, reasons::interface_monitor_failed(why));
          }) {
    interfaces_.refresh();
    strays_ = std::make_unique<StrayAddresses>(
        uses_.loop, interfaces_, node_name_,
        StrayAddresses::Callbacks{.belongs_here = [this](AddressKeeper::Address const& address) { return belongs_here(address); },
                                  .record = [this](effect::RecordEvent const& event) { uses_.recorder.record(event); }});
}

void FloatingAddresses::configure() {
    floating_ = floating_addresses(uses_.node.spec(), self_, interfaces_);
    gate_addresses_.clear();
    std::vector<std::string> all;
    std::set<std::string> interfaces;
    for (auto const& floating : floating_) {
        std::string const zone = is_link_local(floating.address.address) ? "%" + floating.interface : "";
        std::string const mac = floating.virtual_mac ? net::format_mac(*floating.virtual_mac) + "@" : "";
        all.push_back(mac + format_address(floating.address.address) + zone);
        gate_addresses_[floating.resource] = all.back();
        if (!floating.interface.empty()) interfaces.insert(floating.interface);
    }
    keeper_.configure(floating_);
    uses_.enforcement.set_addresses(all, {interfaces.begin(), interfaces.end()});
    strays_->configure(floating_);
    gateway_.configure(floating_);
    if (refresh_own_addresses()) send_own_addresses();
}

Result<Done> FloatingAddresses::sweep() {
    auto const swept = sweep_addresses(floating_);
    if (!swept) return swept.failure();
    for (std::string const& removed : *swept)
        uses_.recorder.record(Severity::warning, EventKind::start_warning, reasons::leftover_address_removed(removed));
    return Done{};
}

void FloatingAddresses::after_step(Instant now) {
    std::pair const current{uses_.node.decision(), uses_.enforcement.has_permit(now)};
    if (std::exchange(strays_reviewed_under_, current) != current) strays_->review();
    gateway_.after_step();
}

void FloatingAddresses::perform(effect::ResourceAction const& action) {
    strays_->before_action(action.resource, action.kind, [this, action] {
        auto const address = gate_addresses_.find(action.resource);
        if (address != gate_addresses_.end() && action.kind == ActionKind::start) uses_.enforcement.open_for_start(address->second);
        uses_.hosts.perform(action);
    });
}

void FloatingAddresses::resource_changed(std::string const& resource, ResourceState state) {
    auto const address = gate_addresses_.find(resource);
    if (address == gate_addresses_.end()) return;
    strays_->reported(resource, state);
    // A result that was already in flight must not reopen what an emergency stop has closed.
    bool const serves = state == ResourceState::online && !uses_.enforcement.is_stopping();
    keeper_.online(resource, serves);
    uses_.enforcement.set_address_open(address->second, serves);
}

bool FloatingAddresses::lacks_carrier(std::string const& group) const {
    return std::ranges::any_of(
        floating_, [&](auto const& floating) { return floating.group == group && without_carrier_.contains(floating.resource); });
}

void FloatingAddresses::interfaces_changed() {
    uses_.loop.post([this] { report_carrier_changes(); });
    if (!floating_.empty()) {
        auto const current = floating_addresses(uses_.node.spec(), self_, interfaces_);
        auto const same_interface = [](auto const& one, auto const& another) { return one.interface == another.interface; };
        if (!std::ranges::equal(current, floating_, same_interface)) return configure();
    }
    strays_->review();
    if (refresh_own_addresses()) send_own_addresses();
}

// No driver watches an offline address, so the core is notified when its interface has changed.
void FloatingAddresses::report_carrier_changes() {
    std::set<std::string> without;
    std::set<std::pair<std::string, net::Mac>> connected;
    for (auto const& floating : floating_) {
        auto const interface = interfaces_.find(floating.interface);
        if (!interface || !interface->enabled || !interface->carrier)
            without.insert(floating.resource);
        else
            connected.emplace(floating.interface, interface->mac);
    }
    // A switch port may drop frames for half a minute after the carrier returns, and a bond may have changed its MAC address.
    if (!std::ranges::includes(connected_, connected)) keeper_.healed();
    connected_ = std::move(connected);
    std::vector<std::string> changed;
    std::ranges::set_symmetric_difference(without, without_carrier_, std::back_inserter(changed));
    without_carrier_ = std::move(without);
    for (std::string& resource : changed) uses_.queue.dispatch(event::PreconditionChanged{std::move(resource)});
}

bool FloatingAddresses::belongs_here(AddressKeeper::Address const& address) const {
    DecisionPtr const decision = uses_.node.decision();
    if (!decision || !uses_.enforcement.has_permit(uses_.loop.now().mono)) return false;
    auto const found = decision->groups.find(address.group);
    if (found == decision->groups.end() || found->second.owner != self_) return false;
    GroupDecision const& group = found->second;
    if (group.maintenance_until != 0) return true;
    ResourceSpec const* const resource = find_by_name(uses_.node.spec(), address.resource).resource;
    return group.wanted_online && !group.held_offline.contains(address.resource) && resource != nullptr &&
           resource->possible[at(self_)];
}

void FloatingAddresses::peer_connected() {
    send_own_macs();
    refresh_own_addresses();
    send_own_addresses();
}

// Returns true if they have changed.
bool FloatingAddresses::refresh_own_addresses() {
    auto current = own_addresses(node_name_, interfaces_, floating_);
    if (current == own_addresses_) return false;
    own_addresses_ = std::move(current);
    return true;
}

void FloatingAddresses::send_own_addresses() const {
    uses_.peer.send(PeerMessage::own_addresses, node_addresses_json(own_addresses_));
}

// The peer needs them to tell this node from another host that uses a floating address.
void FloatingAddresses::send_own_macs() const {
    std::string macs;
    for (net::Mac const& mac : keeper_.own_macs()) macs += (macs.empty() ? "" : " ") + net::format_mac(mac);
    if (!macs.empty()) uses_.peer.send(PeerMessage::macs, macs);
}

void FloatingAddresses::take_peer_macs(std::string_view payload) {
    auto words = split_blanks(payload);
    words.resize(std::min(words.size(), most_peer_macs));
    std::vector<net::Mac> macs;
    for (std::string const& text : words)
        if (auto const mac = net::parse_mac(text)) macs.push_back(*mac);
    uses_.hosts.peer_macs(macs);
    keeper_.peer_macs(std::move(macs));
}

void FloatingAddresses::take_peer_addresses(std::string_view json) {
    auto parsed = parse_node_addresses(json);
    if (parsed && parsed->size() <= most_addresses_per_node) peer_addresses_ = std::move(*parsed);
}

std::vector<NodeAddress> FloatingAddresses::node_addresses() const {
    std::vector<NodeAddress> all = own_addresses_;
    all.insert(all.end(), peer_addresses_.begin(), peer_addresses_.end());
    return all;
}

}  // namespace clusterd
