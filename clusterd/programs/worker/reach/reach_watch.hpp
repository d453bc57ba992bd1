// Gathers the facts for core/node/client_reach.hpp, and exchanges them with the peer. In each round, the node pings its router and
// probes the peer's addresses. While its router is lost, it also looks whether clients still arrive at its own addresses.
#pragma once

#include "clusterd/adapters/gate/keeper.hpp"
#include "clusterd/adapters/link/interfaces.hpp"
#include "clusterd/platform/net/arrivals.hpp"
#include "clusterd/programs/worker/peer/peer_messages.hpp"
#include "clusterd/programs/worker/reach/router_watch.hpp"

#include <map>
#include <memory>
#include <vector>

namespace clusterd {

class ReachWatch {
public:
    struct Uses {
        Loop& loop;
        Node const& node;
        EventQueue& queue;
        PeerMessages const& peer;
        Interfaces const& interfaces;
        std::vector<AddressKeeper::Address> const& floating;
    };
    ReachWatch(NodeIndex self, Uses uses) : self_(self), uses_(uses) {}

    void after_step(Instant now);
    void peer_connected() { hurry(); }
    void take_peer_round(std::string_view json);

private:
    using Place = std::pair<int, bool>;                  // The index of an interface, and whether the addresses are IPv6.
    using Addresses = std::map<IpAddress, std::string>;  // With the names of their resources.
    struct Probe {
        std::unique_ptr<net::Listener> listener;
        Addresses asked;
    };
    struct Entrance {
        std::unique_ptr<net::Arrivals> arrivals;
        std::vector<std::string> resources;
    };

    bool watches_addresses() const;
    void hurry();
    void begin_round();
    void choose_addresses();
    void probe(Place place, Probe& probe) const;
    std::vector<IpAddress> own_addresses() const;
    void end_round();

    NodeIndex self_;
    Uses uses_;
    RouterWatch router_{uses_.loop, uses_.node, uses_.queue};
    std::map<Place, Probe> probes_;
    std::map<int, Entrance> entrances_;  // By the index of the interface.
    bool is_joined_ = false, is_in_round_ = false;
    DecisionId followed_;
    Loop::HandlePtr timer_;
};

}  // namespace clusterd
