// The worker's part in floating addresses: it tells the gate, the keeper and the watch for strays on which interfaces they are, and
// exchanges the nodes' own addresses with the peer. See worker.hpp.
#include "clusterd/core/model/names.hpp"
#include "clusterd/programs/worker/worker.hpp"
#include "config/interfaces.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

namespace clusterd {
namespace {

constexpr std::string_view own_addresses_word = "own-addresses ";  // a line to the peer; version 0.1.0 ignores it

}  // namespace

void Worker::watch_interfaces() {
    interfaces_ = std::make_unique<Interfaces>(
        loop_, [this] { interfaces_changed(); },
        [this](std::string const& why) { note(EventKind::start_warning, Severity::warning, why); });
    interfaces_->refresh();
    strays_ = std::make_unique<StrayAddresses>(
        loop_, *interfaces_, name_,
        StrayAddresses::Callbacks{.belongs_here = [this](AddressKeeper::Address const& address) { return belongs_here(address); },
                                  .record = [this](effect::RecordEvent const& event) { record(event); }});
}

void Worker::configure_addresses() {
    floating_ = floating_addresses(node_->spec(), self_, *interfaces_);
    addresses_.clear();
    std::vector<std::string> all;
    std::set<std::string> interfaces;
    for (auto const& a : floating_) {
        std::string const zone = is_link_local(a.address.address) ? "%" + a.interface : "";
        all.push_back(addresses_[a.resource] = format_address(a.address.address) + zone);
        if (!a.interface.empty()) interfaces.insert(a.interface);
    }
    keeper_->configure(floating_);
    gate_->add_interfaces({interfaces.begin(), interfaces.end()});
    if (auto const set = gate_->set_addresses(all); !set)
        note(EventKind::address_gate, Severity::error, "address gate: " + set.error());
    strays_->configure(floating_);
    send_own_addresses(false);
}

// No driver watches an offline address, so the core is told when its interface has changed.
void Worker::report_carrier_changes() {
    std::set<std::string> without;
    for (auto const& a : floating_) {
        auto const interface = interfaces_->find(a.interface);
        if (!interface || !interface->enabled || !interface->carrier) without.insert(a.resource);
    }
    std::vector<std::string> changed;
    std::set_symmetric_difference(without.begin(), without.end(), without_carrier_.begin(), without_carrier_.end(),
                                  std::back_inserter(changed));
    without_carrier_ = std::move(without);
    for (std::string& resource : changed) happen(event::PreconditionChanged{std::move(resource)});
}

void Worker::interfaces_changed() {
    loop_.post([this] { report_carrier_changes(); });
    if (!floating_.empty()) {
        auto const current = floating_addresses(node_->spec(), self_, *interfaces_);
        auto const same_interface = [](auto const& a, auto const& b) { return a.interface == b.interface; };
        if (!std::equal(current.begin(), current.end(), floating_.begin(), floating_.end(), same_interface))
            return configure_addresses();
    }
    strays_->review();
    send_own_addresses(false);
}

bool Worker::belongs_here(AddressKeeper::Address const& address) const {
    DecisionPtr const decision = node_->decision();
    if (!decision || permit_told_ <= loop_.now().mono) return false;
    auto const it = decision->groups.find(address.group);
    if (it == decision->groups.end() || it->second.owner != self_) return false;
    GroupDecision const& group = it->second;
    if (group.maintenance_until != 0) return true;
    ResourceSpec const* const resource = find_by_name(node_->spec(), address.resource).resource;
    return group.wanted_online && !group.held_offline.contains(address.resource) && resource != nullptr &&
           resource->possible[at(self_)];
}

void Worker::send_own_addresses(bool even_if_unchanged) {
    auto current = own_addresses(name_, *interfaces_, floating_);
    if (current == own_addresses_ && !even_if_unchanged) return;
    own_addresses_ = std::move(current);
    if (replica_ && replica_->up()) replica_->send_aux(std::string(own_addresses_word) + node_addresses_json(own_addresses_));
}

bool Worker::take_peer_addresses(std::string const& line) {
    if (!line.starts_with(own_addresses_word)) return false;
    auto parsed = parse_node_addresses(std::string_view(line).substr(own_addresses_word.size()));
    if (parsed && parsed->size() <= most_addresses_per_node) peer_addresses_ = std::move(*parsed);
    return true;
}

std::vector<NodeAddress> Worker::node_addresses() {
    std::vector<NodeAddress> all = own_addresses_;
    all.insert(all.end(), peer_addresses_.begin(), peer_addresses_.end());
    return all;
}

}  // namespace clusterd
