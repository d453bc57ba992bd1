// The helper's tests of the network. They send packets only to the addresses that the user or the peer has named. Each function
// throws Stop with the cause and the next step if its test fails.
#pragma once

#include "clusterd/core/model/time.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <future>
#include <string>
#include <thread>
#include <vector>

namespace clusterd::tool::setup {

// clusterd can take the port while a connection that it accepted is still open.
UniqueFd listen_on_tcp_port(std::string const& address, int port);

// While it exists, it accepts TCP connections on the links' port and acknowledges the UDP packets of the peer.
class LinkEcho {
public:
    LinkEcho(std::string const& own_address, std::string const& peer_address);

private:
    UniqueFd tcp_, udp_;
    std::jthread thread_;
};

// While it exists, it sends packets from the tunnel's port to that of each of the peer's addresses, as WireGuard does. A firewall
// that admits only responses therefore lets the peer's packets in.
class TunnelEcho {
public:
    explicit TunnelEcho(std::vector<std::string> const& peer_addresses);
    bool hears_peer(Duration patience) const;

private:
    std::promise<void> heard_;
    std::future<void> hearing_ = heard_.get_future();
    std::jthread thread_;
};

// Tests UDP, TCP and packets of `mtu` bytes against the peer's LinkEcho. Returns the worst round trip.
Duration probe_link(std::string const& own_address, std::string const& peer_address, int mtu);

// Sends one UDP packet to the links' port.
void send_mark(std::string const& from, std::string const& to, std::string const& mark);

void require_unused_address(std::string const& address, std::string const& interface);
// The MAC address of another host that has the address. It is empty if none responds, or if the interface cannot ask.
std::string other_holder_of(std::string const& address, std::string const& interface);

// Returns the round trip.
Duration ping_address(std::string const& address);

// Connects from `source`, or from any address if `source` is empty. The error is only the cause, such as "Connection refused".
UniqueFd connect_tcp(std::string const& address, int port, std::string const& source = {});

// The first address of a host name, or nothing.
std::string resolve_host(std::string const& host);

// The address that this machine uses to reach `address`. No packet is sent.
std::string source_address_for(std::string const& address);

}  // namespace clusterd::tool::setup
