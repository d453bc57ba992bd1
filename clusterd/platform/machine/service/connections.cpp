#include "clusterd/platform/machine/service/connections.hpp"

#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/run_program.hpp"

#include <cstdlib>

namespace clusterd::machine {
namespace {

bool stays_on_this_machine(net::SocketEntry const& socket) {
    return socket.address == socket.peer || (!socket.peer.v6 && socket.peer.bytes[0] == 127 && socket.peer.bytes[1] == 0);
}

// A line of ss is "u_str STATE QUEUE QUEUE PATH INODE * PEER". Only the server's end has a path.
std::vector<UnixSocket> read_unix_sockets() {
    auto const inode = [](std::string const& word) { return static_cast<std::uint32_t>(std::strtoul(word.c_str(), nullptr, 10)); };
    std::vector<UnixSocket> sockets;
    for (std::string const& line : words_between(os::run_program({"ss", "-Hxan"}, os::system_query).output().value_or(""), "\n"))
        if (auto const row = words_between(line, " "); row.size() == 8 && row[4] != "*")
            sockets.push_back({row[4].starts_with("/var/run/") ? row[4].substr(4) : row[4], inode(row[5]), inode(row[7])});
    return sockets;
}

}  // namespace

std::set<std::string> SocketTables::servers_of(ServiceDescriptions const& services, ServiceDescription const& client,
                                               std::set<std::string> const& paths, std::set<int> ports) const {
    for (net::SocketEntry const& each : tcp)
        if (client.sockets.contains(each.inode) && stays_on_this_machine(each)) ports.insert(each.peer_port);
    std::set<std::uint32_t> inodes;
    for (net::SocketEntry const& each : tcp)
        if (each.state == TCP_LISTEN && ports.contains(each.port)) inodes.insert(each.inode);
    for (UnixSocket const& each : local)
        if (client.sockets.contains(each.peer_inode) || paths.contains(each.path)) inodes.insert(each.inode);
    std::set<std::string> units;
    for (auto const& [unit, service] : services)
        for (std::uint32_t const inode : inodes)
            if (!unit.empty() && service.sockets.contains(inode)) units.insert(unit);
    return units;
}

std::vector<UnitListener> SocketTables::tcp_listeners_of(ServiceDescription const& server) const {
    std::vector<UnitListener> listeners;
    for (net::SocketEntry const& each : tcp)
        if (each.state == TCP_LISTEN && server.sockets.contains(each.inode))
            listeners.push_back({each.address.v6 && each.has_wildcard_address() ? "" : format_address(each.address), each.port});
    return listeners;
}

std::set<int> SocketTables::udp_ports_of(ServiceDescription const& server) const {
    std::set<int> ports;
    for (net::SocketEntry const& each : udp)
        if (server.sockets.contains(each.inode) && each.has_wildcard_address() && each.peer_port == 0 &&
            each.port < first_client_port)
            ports.insert(each.port);
    return ports;
}

SocketTables read_socket_tables() {
    std::string const client_ports = text_of_file("/proc/sys/net/ipv4/ip_local_port_range");
    return {.tcp = net::sockets_seen_by("self"),
            .udp = net::sockets_seen_by("self", true),
            .local = read_unix_sockets(),
            .first_client_port = static_cast<int>(std::strtol(client_ports.c_str(), nullptr, 10))};
}

std::vector<UnitListener> listeners_of(std::vector<std::string> const& processes) {
    ServiceDescription const server = describe_service({.processes = processes}, {.sockets = true});
    return SocketTables{.tcp = net::sockets_seen_by("self")}.tcp_listeners_of(server);
}

}  // namespace clusterd::machine
