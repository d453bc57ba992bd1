// The first packet of a client, as bytes.
#pragma once

#include "config/text/values.hpp"

#include <string>

namespace clusterd::firewalls {

struct ProbePacket {
    IpAddress from, to;
    std::uint16_t from_port = 0, to_port = 0;
    bool udp = false;

    // With its IP header.
    std::string bytes() const;
    // Whether an IP packet that leaves the node accepts this connection, or is this packet on its way to a container.
    bool is_admitted_by(std::string_view packet) const;
};

}  // namespace clusterd::firewalls
