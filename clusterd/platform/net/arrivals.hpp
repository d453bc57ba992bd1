// Notices whether other machines send anything to this node on one interface, except to the node's own addresses. Such packets
// are for a floating address, or are to be forwarded. It keeps nothing of their contents, and never waits.
#pragma once

#include "config/text/values.hpp"

#include <memory>
#include <vector>

namespace clusterd::net {

class Arrivals {
public:
    // Returns null if the kernel refuses.
    static std::unique_ptr<Arrivals> open(int link, std::vector<IpAddress> const& own_addresses);
    explicit Arrivals(int fd) : fd_(fd) {}
    ~Arrivals();
    Arrivals(Arrivals const&) = delete;
    Arrivals& operator=(Arrivals const&) = delete;

    bool take_any() const;  // Whether a packet has arrived since the last call.

private:
    int const fd_;
};

}  // namespace clusterd::net
