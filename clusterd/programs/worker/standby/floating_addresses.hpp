// Follows the floating IP addresses on this node: on which interface each belongs, and whether it is online here. It keeps the
// address gate, the keeper (announcements and conflicts) and the removal of stray addresses up to date, and exchanges the nodes'
// own IP and MAC addresses with the peer.
#pragma once

#include "clusterd/adapters/gate/keeper.hpp"
#include "clusterd/adapters/hosts/hosts.hpp"
#include "clusterd/adapters/link/interfaces.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/programs/worker/event_queue.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "clusterd/programs/worker/peer/peer_messages.hpp"
#include "clusterd/programs/worker/permit/enforcement.hpp"
#include "clusterd/programs/worker/standby/stray_addresses.hpp"
#include "clusterd/programs/worker/votes/gateway_watch.hpp"
#include "clusterd/wire/node_addresses.hpp"

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace clusterd {

class FloatingAddresses {
public:
    struct Uses {
        Loop& loop;
        Node const& node;
        EventQueue& queue;
        EventRecorder& recorder;
        PeerMessages const& peer;
        Hosts& hosts;
        Enforcement& enforcement;
    };
    FloatingAddresses(NodeIndex self, Uses uses);

    void configure();
    // Removes the addresses that an earlier clusterd left behind. Only for a clean start.
    Result<Done> sweep();
    void start(bool resumed) { strays_->start(resumed); }
    // Looks for stray addresses if the decision or the permit has changed since the last step.
    void after_step(Instant now);

    bool empty() const { return gate_addresses_.empty(); }
    bool contains(std::string const& resource) const { return gate_addresses_.contains(resource); }
    // Passes an action on an ip-address resource to its driver, after any stray copy of the address has been removed.
    void perform(effect::ResourceAction const& action);
    // The gate is open for an address exactly while its resource is online here. `state` is not `unknown`.
    void resource_changed(std::string const& resource, ResourceState state);
    bool lacks_carrier(std::string const& group) const;

    void peer_connected();
    void take_peer_macs(std::string_view payload);
    void take_peer_addresses(std::string_view json);
    std::vector<NodeAddress> node_addresses() const;  // Of both nodes, without the floating ones.

    std::vector<AddressKeeper::Address> const& floating() const { return floating_; }
    Interfaces const& interfaces() const { return interfaces_; }
    AddressKeeper& keeper() { return keeper_; }
    AddressKeeper const& keeper() const { return keeper_; }

private:
    void interfaces_changed();
    void report_carrier_changes();
    bool belongs_here(AddressKeeper::Address const& address) const;
    bool refresh_own_addresses();
    void send_own_addresses() const;
    void send_own_macs() const;

    NodeIndex self_;
    Uses uses_;
    std::string node_name_;
    std::vector<AddressKeeper::Address> floating_;
    std::map<std::string, std::string> gate_addresses_;     // By resource, in the form that the gate takes.
    std::set<std::string> without_carrier_;                 // The names of resources.
    std::set<std::pair<std::string, net::Mac>> connected_;  // The interfaces of the other addresses.
    std::vector<NodeAddress> own_addresses_;
    std::vector<NodeAddress> peer_addresses_;
    std::pair<DecisionPtr, bool> strays_reviewed_under_;  // The decision, and whether there was a permit.
    AddressKeeper keeper_;
    Interfaces interfaces_;
    std::unique_ptr<StrayAddresses> strays_;
    GatewayWatch gateway_{self_, {uses_.loop, uses_.node, uses_.queue, uses_.recorder, interfaces_, keeper_}};
};

}  // namespace clusterd
