// Relates the sockets in the descriptions of services to the kernel's tables, which gives their ports and their servers.
#pragma once

#include "clusterd/platform/machine/service/description.hpp"
#include "clusterd/platform/net/sockets.hpp"
#include "clusterd/wire/adopted_server.hpp"

namespace clusterd::machine {

// The server's end of a Unix socket.
struct UnixSocket {
    std::string path = {};
    std::uint32_t inode = 0, peer_inode = 0;
};

// The machine's sockets at one moment. The member functions are pure.
struct SocketTables {
    std::vector<net::SocketEntry> tcp = {}, udp = {};
    std::vector<UnixSocket> local = {};
    int first_client_port = 0;

    // The units that serve a connection of `client`, or listen on one of the Unix sockets at `paths` or on one of the TCP ports.
    std::set<std::string> servers_of(ServiceDescriptions const& services, ServiceDescription const& client,
                                     std::set<std::string> const& paths, std::set<int> ports) const;
    std::vector<UnitListener> tcp_listeners_of(ServiceDescription const& server) const;
    // The UDP ports on which it receives at the wildcard address, except those that the kernel hands to clients.
    std::set<int> udp_ports_of(ServiceDescription const& server) const;
};

// These block.
SocketTables read_socket_tables();
// The TCP ports on which the processes listen now.
std::vector<UnitListener> listeners_of(std::vector<std::string> const& processes);

}  // namespace clusterd::machine
