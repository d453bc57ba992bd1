#include "clusterd/features/standby/job/clients/own_network.hpp"

#include "clusterd/features/standby/job/clients/kernel_tables.hpp"
#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/net/neighbours.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"
#include "config/text/interfaces.hpp"

#include <net/if.h>
#include <netinet/in.h>
#include <poll.h>
#include <algorithm>
#include <cstring>
#include <set>
#include <stdexcept>
#include <utility>

namespace clusterd::clients {
namespace {

constexpr std::size_t most_network_items = 8;  // Of each kind: addresses to probe, gateways and discarding routes.
constexpr std::chrono::milliseconds stranger_patience(100), gateway_patience(300);

using AddressesOnLinks = std::map<IpAddress, net::AddressOnLink>;

std::optional<net::Link> connected_link(int index) {
    auto const link = net::find_link(index);
    return link && *link && (*link)->up && (*link)->carrier ? *link : std::nullopt;
}

bool has_carrier(int index) {
    return connected_link(index).has_value();
}

std::string prefix_text(IpAddress const& address, int length) {
    return format_address(address) + "/" + std::to_string(length);
}

bool is_listed(std::vector<std::string> const& list, std::string const& item) {
    return std::ranges::find(list, item) != list.end();
}

// The MAC addresses of the other machines that answer one probe.
std::set<std::string> holders_of(IpAddress const& address, net::Link const& link, Network const& network) {
    std::set<std::string> holders;
    auto const listener = net::Listener::open(link, address.v6);
    if (!listener) return holders;
    (*listener)->listen_for({address}, {});
    (*listener)->ask(address);
    for (Instant const end = boot_now() + stranger_patience; ms_left(end) > 0 && wait_for((*listener)->fd(), POLLIN, end);)
        while (auto const claim = (*listener)->next()) holders.insert(net::format_mac(claim->mac));
    for (std::string const& mac : network.macs) holders.erase(mac);
    return holders;
}

// A probe could disturb a peer that is booting, so the peer's address is probed only if it leads to an unknown machine. That
// machine may also be the peer's replacement, unless the peer answers too.
void find_stranger_at_peer(Network& network, IpAddress const& address, net::Link const& link) {
    auto holders = holders_of(address, link, network);
    auto const of_peer = std::erase_if(holders, [&](std::string const& mac) { return is_listed(network.peer_macs, mac); });
    if (of_peer > 0 && !holders.empty()) network.strangers.push_back({format_address(address), *holders.begin(), link.name, true});
}

void find_strangers(Network& network, net::AddressOnLink const& own, NeighbourTable const& neighbours) {
    auto const link = connected_link(own.link);
    if (!link || !link->resolves) return;
    auto holders = holders_of(own.address, *link, network);
    for (std::string const& peer : network.peer_links) {
        auto const address = parse_address(peer);
        auto const entry = address ? neighbours.find({own.link, *address}) : neighbours.end();
        if (entry == neighbours.end() || !entry->second) continue;
        std::string const mac = net::format_mac(*entry->second);
        if (is_listed(network.peer_macs, mac)) continue;
        holders.erase(mac);  // In some virtual networks, one proxy answers for every address.
        if (!network.peer_connected && !network.peer_macs.empty()) find_stranger_at_peer(network, *address, *link);
    }
    if (!holders.empty()) network.strangers.push_back({format_address(own.address), *holders.begin(), link->name});
}

// An empty datagram to the port `discard` makes the kernel verify its neighbour entry, which the next round reads.
void prompt_resolution(IpAddress const& address, int link) {
    sockaddr_in6 v6{.sin6_family = AF_INET6, .sin6_port = htons(9), .sin6_scope_id = static_cast<std::uint32_t>(link)};
    sockaddr_in v4{.sin_family = AF_INET, .sin_port = htons(9)};
    std::memcpy(&v6.sin6_addr, address.bytes.data(), sizeof v6.sin6_addr);
    std::memcpy(&v4.sin_addr, address.bytes.data(), sizeof v4.sin_addr);
    UniqueFd const socket(::socket(address.v6 ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    auto const* const to = address.v6 ? reinterpret_cast<sockaddr const*>(&v6) : reinterpret_cast<sockaddr const*>(&v4);
    (void)::sendto(socket.get(), "", 0, MSG_DONTWAIT, to, address.v6 ? sizeof v6 : sizeof v4);
}

void examine_gateway(Routing& routing, KernelRoute const& route, Network const& network) {
    Gateway gateway{format_address(*route.gateway)};
    bool const known = std::ranges::find(routing.gateways, gateway.address, &Gateway::address) != routing.gateways.end();
    if (known || routing.gateways.size() == most_network_items) return;
    if (is_listed(network.floating, gateway.address) || is_listed(network.peer_links, gateway.address) ||
        is_listed(network.own_addresses, gateway.address))
        return;
    auto const link = connected_link(route.link);
    if (!link || !link->resolves) return;
    // An IPv6 router that is just starting would take a probe for a duplicate of its address.
    if (!routing.v6) {
        auto const holder = net::who_else_has(*route.gateway, *link, gateway_patience);
        gateway.answers_probe = holder && *holder;
        // A redundant router may answer from several MAC addresses, so only a permanent entry is compared.
        auto const pinned = neighbour_table(true)[{route.link, *route.gateway}];
        if (gateway.answers_probe && pinned && pinned != *holder) gateway.pinned_mac = net::format_mac(*pinned);
    }
    if (!gateway.answers_probe) {
        prompt_resolution(*route.gateway, route.link);
        ::poll(nullptr, 0, 50);
        auto const neighbours = neighbour_table();
        auto const entry = neighbours.find({route.link, *route.gateway});
        gateway.unresolved = entry != neighbours.end() && !entry->second;
    }
    routing.gateways.push_back(gateway);
}

void examine_subnet(Routing& routing, net::AddressOnLink const& own, std::vector<KernelRoute> const& routes,
                    Network const& network) {
    bool routed = false;
    for (KernelRoute const& route : routes) {
        if (route.to.address.v6 != routing.v6 || route.of_cluster) continue;
        if (route.discards) {
            bool const inside = route.to.length >= own.prefix && in_subnet(route.to.address, {own.address, own.prefix});
            if (inside && route.in_main_table && routing.discarded.size() < most_network_items)
                routing.discarded.push_back(prefix_text(route.to.address, route.to.length));
            continue;
        }
        routed = routed || (route.to.length <= own.prefix && in_subnet(own.address, route.to));
        if (route.link != own.link) continue;
        if (route.to.length == 0) routing.default_leads_to_clients = true;
        if (route.gateway) examine_gateway(routing, route, network);
    }
    if (!routed) routing.unrouted.push_back(prefix_text(own.address, own.prefix));
}

// An interface without a carrier has a finding of its own, and its network manager may have removed its routes.
void examine_routing(Network& network, AddressesOnLinks const& towards_clients) {
    auto const routes = towards_clients.empty() ? std::nullopt : kernel_routes();
    if (!routes) return;
    std::map<bool, Routing> families;
    for (auto const& [address, own] : towards_clients) {
        if (!connected_link(own.link)) return;
        families[address.v6].v6 = address.v6;
        examine_subnet(families[address.v6], own, *routes, network);
    }
    for (auto& family : families) {
        Routing& routing = family.second;
        routing.has_default = std::ranges::any_of(*routes, [&routing](KernelRoute const& route) {
            return route.to.address.v6 == routing.v6 && route.to.length <= 1 && !route.discards;
        });
        auto const setting =
            os::read_file(routing.v6 ? "/proc/sys/net/ipv6/conf/all/forwarding" : "/proc/sys/net/ipv4/ip_forward", 16);
        routing.forwards = setting && !setting->starts_with('0');
        network.routing.push_back(routing);
    }
}

bool is_loopback_address(std::string const& address) {
    return address.starts_with("127.") || address == "::1";
}

void list_own_addresses(Network& network, OwnAddresses const& own) {
    if (auto const macs = net::local_macs())
        for (net::Mac const& mac : *macs) network.macs.push_back(net::format_mac(mac));
    for (net::AddressOnLink const& entry : own.permanent())
        if (std::string const text = format_address(entry.address); !is_loopback_address(text) && !is_link_local(entry.address))
            network.own_addresses.push_back(text);
}

void find_arp_obstacles(Network& network, net::Link const& link) {
    // A tunnel has no MAC address, and a dummy interface has no neighbours.
    if (!link.resolves && link.mac != net::Mac{} && has_received_packets(link.index))
        network.obstacles.push_back({"ARP is switched off for " + link.name, "ip link set " + link.name + " arp on"});
    for (std::string const& name : {link.name, std::string("all")}) {
        std::string const setting = "net/ipv4/conf/" + name + "/arp_ignore";
        if (auto const value = os::read_file("/proc/sys/" + setting, 16); link.resolves && value && value->starts_with('8'))
            network.obstacles.push_back({"arp_ignore=8 suppresses all ARP replies of " + link.name, "sysctl " + setting + "=0"});
    }
}

void find_obstacles(Network& network, AddressesOnLinks const& towards_clients, OwnAddresses const& own) {
    if (auto const loopback = net::find_link("lo"); loopback && *loopback && !(*loopback)->up)
        network.obstacles.push_back({"the loopback interface is down", "ip link set lo up"});
    else if (!own.find("127.0.0.1"))
        network.obstacles.push_back({"the loopback interface lacks 127.0.0.1", "ip address add 127.0.0.1/8 dev lo"});
    for (auto const& [address, entry] : towards_clients)
        if (auto const link = address.v6 ? std::nullopt : connected_link(entry.link)) find_arp_obstacles(network, *link);
}

}  // namespace

OwnAddresses::OwnAddresses(std::vector<std::string> const& floating) {
    auto listed = net::list_addresses();
    if (!listed) throw std::runtime_error(listed.error());
    all_ = std::move(*listed);
    for (net::AddressOnLink const& entry : all_)
        if (!is_listed(floating, format_address(entry.address))) permanent_.push_back(entry);
}

std::optional<net::AddressOnLink> OwnAddresses::find(std::string const& address) const {
    auto const wanted = parse_address(address);
    auto const found = wanted ? std::ranges::find(all_, *wanted, &net::AddressOnLink::address) : all_.end();
    return found == all_.end() ? std::nullopt : std::optional(*found);
}

std::optional<net::AddressOnLink> OwnAddresses::beside(std::string const& address) const {
    auto const wanted = parse_address(address);
    std::optional<net::AddressOnLink> best;
    for (net::AddressOnLink const& entry : permanent_)
        if (wanted && in_subnet(*wanted, {entry.address, entry.prefix}) && (!best || entry.prefix > best->prefix)) best = entry;
    return best;
}

bool OwnAddresses::has_no_carrier_beside(std::string const& address) const {
    auto const found = beside(address);
    return found && !has_carrier(found->link);
}

void examine_network(Network& network, OwnAddresses const& own) {
    list_own_addresses(network, own);
    AddressesOnLinks used;
    for (std::string const& address : network.floating)
        if (auto const found = own.beside(address); found && used.size() < most_network_items) used[found->address] = *found;
    examine_routing(network, used);
    find_obstacles(network, used, own);
    // A network manager may remove the addresses of an interface without a carrier. The cable is then the fault.
    std::set<int> interfaces;
    std::map<int, std::string> former_names;
    for (InterfaceDrops const& earlier : std::exchange(network.drops, {})) {
        std::string const& name = earlier.former_name.empty() ? earlier.name : earlier.former_name;
        if (auto const index = ::if_nametoindex(name.c_str()))
            interfaces.insert(static_cast<int>(index));
        else
            former_names[earlier.index] = name;
    }
    for (std::string const& address : network.links) {
        if (auto const found = own.find(address))
            used[found->address] = *found;
        else if (!is_loopback_address(address) && std::ranges::all_of(interfaces, has_carrier))
            network.missing_links.push_back(address);
    }
    auto const neighbours = neighbour_table();
    for (auto const& [address, entry] : used) {
        find_strangers(network, entry, neighbours);
        interfaces.insert(entry.link);
    }
    for (auto const& [index, name] : former_names)
        if (!network.missing_links.empty()) interfaces.insert(index);
    if (network.missing_links.empty()) former_names.clear();
    for (int const index : interfaces)
        if (auto const drops = carrier_drops(index))
            network.drops.push_back({net::link_name(index), *drops, index, former_names[index]});
}

}  // namespace clusterd::clients
