// The SYNs that arrive during a move, while neither node accepts connections. An nftables rule sends them to a log group, whose
// socket keeps them until the new owner has the address. A client would repeat a lost SYN only after a second.
#pragma once

#include "clusterd/platform/net/netlink.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

namespace clusterd::connections {

struct HeldSyn {
    IpAddress destination;
    std::vector<std::uint8_t> packet;
};

// Takes an IP packet of at most 64 KiB, and completes its TCP checksum, which a virtual network card leaves unfinished.
// The result is empty if the packet is cut short, or if no TCP header follows its IP header.
std::optional<HeldSyn> read_held_syn(std::span<std::uint8_t const> packet);

class HeldSyns {
public:
    Result<Done> open(std::uint16_t log_group);  // Further calls do nothing.
    void send(IpAddress const& address, int link, net::Mac const& to);
    void discard(IpAddress const& address);

private:
    void receive();

    UniqueFd log_, sender_;
    std::multimap<IpAddress, std::vector<std::uint8_t>> packets_;
};

}  // namespace clusterd::connections
