// Tests whether neighbours are reachable from an interface that has no address in their subnet. It sends ARP probes (RFC 5227), or
// neighbour solicitations from the unspecified address; neither changes the neighbours' caches. For networks.cpp.
#pragma once

#include "clusterd/adapters/link/interfaces.hpp"
#include "clusterd/platform/loop/loop.hpp"
#include "clusterd/platform/net/neighbours.hpp"

#include <array>
#include <functional>
#include <memory>
#include <set>
#include <string>

namespace clusterd {

class NeighbourProbe {
public:
    // `answered` is called for the first response, and for each one that ends a silence.
    NeighbourProbe(Loop& loop, Interface const& interface, std::set<IpAddress> neighbours, int misses,
                   std::function<void()> answered);

    void ask();  // Sends one probe to each neighbour. The previous round counts as missed if none has responded.
    void assume_silent() { missed_ = misses_; }

    int missed() const { return missed_; }  // rounds in a row
    bool any_answers() const { return missed_ < misses_; }
    bool any_has_answered() const { return has_answered_; }
    std::string neighbour_list() const;

private:
    struct Socket {
        std::unique_ptr<net::Listener> listener;
        Loop::HandlePtr watch;
    };
    net::Listener* listener_for(bool v6);
    void readable(net::Listener& listener);

    Loop& loop_;
    net::Link link_;
    std::set<IpAddress> neighbours_;
    int misses_;
    std::function<void()> answered_;
    std::array<Socket, 2> sockets_;
    int missed_ = 0;
    bool waiting_ = false;
    bool has_answered_ = false;
};

}  // namespace clusterd
