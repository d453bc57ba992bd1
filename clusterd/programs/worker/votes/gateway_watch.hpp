// With <quorum gateway=...>, this probes the gateway, and asks who has the addresses of the groups that the peer may be running.
// It reports both to the core. Without a gateway in the active configuration it does nothing.
#pragma once

#include "clusterd/adapters/gate/keeper.hpp"
#include "clusterd/adapters/link/interfaces.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/programs/worker/event_queue.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "clusterd/programs/worker/votes/gateway_probe.hpp"

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace clusterd {

class GatewayWatch {
public:
    struct Uses {
        Loop& loop;
        Node const& node;
        EventQueue& queue;
        EventRecorder& recorder;
        Interfaces const& interfaces;
        AddressKeeper& keeper;
    };
    GatewayWatch(NodeIndex self, Uses uses) : self_(self), uses_(uses) {}

    void configure(std::vector<AddressKeeper::Address> const& floating);
    void after_step();

private:
    using Place = std::pair<int, bool>;  // The index of an interface, and whether the addresses are IPv6.

    void schedule(Duration delay);
    void run_round();
    void probe_gateway(Instant now);
    std::optional<RouterSolicitor::Path> path_to_gateway() const;
    void begin_probes(Instant now);
    void finish_probes();
    bool peer_may_run(std::string const& group) const;
    net::Listener* listener_for(AddressKeeper::Address const& address);

    NodeIndex self_;
    Uses uses_;
    std::vector<AddressKeeper::Address> addresses_;  // Those of the groups that fail over on the gateway vote.
    bool addresses_changed_ = false;
    bool joined_ = false;
    Term announced_in_ = 0;
    Instant parted_at_;
    std::set<IpAddress> floating_;
    std::string gateway_;
    std::unique_ptr<GatewayProbe> probe_;
    bool told_unable_ = false;
    std::map<Place, std::unique_ptr<net::Listener>> listeners_;
    std::optional<event::AddressesProbed> round_;  // The round under way, with the groups that nobody has answered for yet.
    Loop::HandlePtr timer_;
};

}  // namespace clusterd
