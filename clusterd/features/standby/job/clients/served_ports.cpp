#include "clusterd/features/standby/job/clients/served_ports.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/standby/job/clients/kernel_tables.hpp"
#include "clusterd/features/standby/job/clients/mentions.hpp"
#include "clusterd/features/standby/job/clients/service_condition.hpp"
#include "clusterd/features/standby/job/clients/service_reading.hpp"
#include "clusterd/platform/machine/service/processes.hpp"
#include "clusterd/platform/os/files.hpp"
#include "config/text/private_address.hpp"

#include <glob.h>
#include <sys/stat.h>
#include <algorithm>
#include <map>
#include <set>

namespace clusterd::clients {
namespace {

constexpr int first_ephemeral_port = 32768, dns_port = 53;

using Cgroups = std::map<std::uint64_t, std::string>;  // The paths by their inodes.

// A unit may be in any slice, and a template's instance is one level deeper. The guard makes the cgroups of other resources.
Cgroups cgroups_of(Server const& server) {
    std::string const pattern = "/sys/fs/cgroup{,/unified}" + (server.unit.empty() ? machine::cgroup_of_process("self") +
                                                                                         "/{..,clusterd-*}/res-" + server.resource
                                                                                   : "/*.slice{,/*.slice}/" + server.unit);
    Cgroups inodes;
    for (std::string const& path : os::glob_paths(pattern, GLOB_BRACE | GLOB_NOESCAPE | GLOB_NOSORT))
        if (struct stat status{}; ::stat(path.c_str(), &status) == 0) inodes[status.st_ino] = path;
    return inodes;
}

void add_ports_of(Server const& server, Cgroups const& cgroups, std::vector<net::SocketEntry> const& sockets, bool udp,
                  std::vector<Port>& ports) {
    for (net::SocketEntry const& socket : sockets) {
        if (!cgroups.contains(socket.cgroup) || socket.port >= first_ephemeral_port) continue;
        for (std::string const& text : server.addresses)
            if (auto const address = parse_address(text); address && socket.accepts_on(*address))
                add_unless_known(ports, {server.group, server.resource, text, socket.port, udp});
    }
}

void note_listeners(Port& port, std::vector<net::SocketEntry> const& sockets) {
    auto const address = parse_address(port.address);
    for (net::SocketEntry const& socket : sockets) {
        if (!address || socket.port != port.number) continue;
        if (socket.accepts_on(*address))
            port.listening = true;
        else
            port.listens_on = format_address(socket.address);
    }
}

std::string first_process_in(Cgroups const& cgroups) {
    for (auto const& [inode, path] : cgroups)
        if (auto const processes = machine::processes_in_cgroup_directory(path, 1); !processes.empty()) return processes.front();
    return {};
}

void add_listener(Service& service, Listener listener, std::vector<net::SocketEntry> const& sockets) {
    auto const address = parse_address(listener.address);
    for (net::SocketEntry const& socket : sockets)
        if (address && socket.port == listener.port && socket.accepts_on(*address))
            listener.socket = std::max<std::int64_t>(listener.socket, socket.inode);
    if (std::ranges::count(service.listeners, listener) == 0) service.listeners.push_back(listener);
}

// Servers open other UDP ports for their own requests.
bool is_for_udp_clients(Service const& service, int port) {
    return port < 1024 || std::ranges::count(service.udp_ports, port) > 0 ||
           std::ranges::any_of(service.reading.hints,
                               [port](PortHint const& hint) { return hint.port == port && !hint.dialect.empty(); });
}

void add_udp_listeners(Service& service, Cgroups const& cgroups, std::vector<net::SocketEntry> const& sockets) {
    for (net::SocketEntry const& socket : sockets) {
        if (!cgroups.contains(socket.cgroup) || !is_for_udp_clients(service, socket.port)) continue;
        for (std::string const& text : service.addresses)
            if (auto const address = parse_address(text); address && socket.accepts_on(*address))
                add_listener(service, {text, socket.port, true}, sockets);
    }
}

void add_contacts(Service& service, Cgroups const& cgroups, std::vector<net::SocketEntry> const& connections) {
    std::set<Place> places;
    for (net::SocketEntry const& each : connections)
        if (cgroups.contains(each.cgroup) && each.peer_port < first_ephemeral_port && is_private_address(each.peer) &&
            may_be_back_end(each.peer) && places.size() < most_back_ends)
            places.insert({format_address(each.peer), each.peer_port});
    service.contacts.assign(places.begin(), places.end());
}

}  // namespace

// A server opens UDP ports in the ephemeral range for its own requests.
std::vector<procedures::ServedPort> public_ports_of(std::vector<procedures::PortOwner> const& owners) {
    std::map<std::uint64_t, procedures::PortOwner const*> by_cgroup;
    for (procedures::PortOwner const& owner : owners)
        for (auto const& [inode, path] : cgroups_of({owner.group, owner.resource, owner.unit})) by_cgroup[inode] = &owner;
    std::vector<procedures::ServedPort> ports;
    for (bool const udp : {false, true}) {
        for (net::SocketEntry const& socket : net::listening_sockets(udp)) {
            IpAddress const& address = socket.address;
            bool const is_local = address.v6 ? format_address(address) == "::1" : address.bytes[0] == 127;
            auto const owner = by_cgroup.find(socket.cgroup);
            if (owner == by_cgroup.end() || is_local || (udp && socket.port >= first_ephemeral_port)) continue;
            bool const takes_v4 = !address.v6 || (socket.has_wildcard_address() && !socket.v6_only);
            ports.push_back({owner->second->group, owner->second->resource, socket.port, udp, takes_v4, address.v6});
        }
    }
    return ports;
}

void complete_ports(Survey& survey) {
    if (survey.ports.empty() && survey.servers.empty()) return;
    auto const tcp = net::listening_sockets();
    auto const udp = net::listening_sockets(true);
    // A DNS server ignores a probe. Other UDP servers might log it.
    auto name_servers = udp;
    std::erase_if(name_servers, [](net::SocketEntry const& socket) { return socket.port != dns_port; });
    std::map<std::string, Cgroups> cgroups;
    for (Server const& server : survey.servers) {
        Cgroups const& own = cgroups[server.resource] = cgroups_of(server);
        add_ports_of(server, own, tcp, false, survey.ports);
        add_ports_of(server, own, name_servers, true, survey.ports);
    }
    for (Port& port : survey.ports) note_listeners(port, port.udp ? udp : tcp);
    if (!survey.inquiry || survey.inquiry->services.empty()) return;
    auto const connections = opened_connections(tcp, false);
    for (Service& service : survey.inquiry->services) {
        Cgroups const& own = cgroups[service.resource];
        refresh_reading(service, first_process_in(own));
        for (Port const& port : survey.ports)
            if (port.resource == service.resource && !port.udp && (port.listening || port.claim == Claim::check))
                add_listener(service, {port.address, port.number}, tcp);
        add_udp_listeners(service, own, udp);
        add_contacts(service, own, connections);
        std::vector<std::string> paths;
        for (auto const& [inode, path] : own) paths.push_back(path);
        examine_condition(service, paths);
    }
}

}  // namespace clusterd::clients
