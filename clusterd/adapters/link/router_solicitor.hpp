// Asks a router in one of this node's subnets for its MAC address, by ARP or neighbour discovery.
//
// Unlike NeighbourProbe, it asks from this node's own address and accepts only replies that are addressed to this node. A reply
// therefore proves that the path works in both directions.
#pragma once

#include "clusterd/adapters/link/interfaces.hpp"
#include "clusterd/platform/net/neighbours.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <functional>
#include <memory>
#include <optional>

namespace clusterd {

class RouterSolicitor {
public:
    struct Path {
        Interface interface;
        IpAddress source, router;
        bool operator==(Path const&) const = default;
    };
    RouterSolicitor(Loop& loop, std::function<void()> answered) : loop_(loop), answered_(std::move(answered)) {}

    // `answered` is called at most once for each request.
    void ask(Path const& path);

private:
    bool open(Path const& path);
    bool read_replies();
    void send_arp_request();
    void send_solicitation() const;

    Loop& loop_;
    std::function<void()> answered_;
    Path path_;
    std::unique_ptr<net::Listener> listener_;
    Loop::HandlePtr watch_;
    std::optional<net::Mac> router_mac_;  // It is known while the router answers, and spares the other hosts a broadcast.
    bool waiting_ = false;
};

}  // namespace clusterd
