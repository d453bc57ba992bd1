#include "clusterd/features/standby/job/firewall/firewall_copy.hpp"

#include "clusterd/features/standby/job/clients/kernel_tables.hpp"
#include "clusterd/features/standby/job/firewall/probe_wire.hpp"
#include "clusterd/features/standby/model/firewall_texts.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/platform/os/value_or_throw.hpp"
#include "config/text/interfaces.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <net/if.h>
#include <sched.h>
#include <algorithm>
#include <future>
#include <memory>
#include <ranges>
#include <system_error>

namespace clusterd::firewalls {
namespace {

using procedures::TryFirewall;
namespace admission = procedures::admission;

constexpr std::array forwarding_switches{"/proc/sys/net/ipv4/ip_forward", "/proc/sys/net/ipv6/conf/all/forwarding"};

// How one host reaches the node.
struct HostApproach {
    IpAddress host;
    int link = 0;  // It is 0 if the node has no route to the host.
    bool is_neighbour = false;
    std::vector<IpAddress> known = {}, unknown = {};  // The addresses at which it may try. `unknown` has the new virtual ones.
};

// All that is read from the real network.
struct NodeNetwork {
    std::map<int, std::string> interfaces;
    std::vector<net::AddressOnLink> addresses;
    std::vector<HostApproach> approaches;
    std::array<std::string, forwarding_switches.size()> forwarding;
};

net::AddressOnLink const* nearest_address(std::vector<net::AddressOnLink> const& addresses, IpAddress const& other, int preferred) {
    net::AddressOnLink const* best = nullptr;
    auto const rank = [preferred](net::AddressOnLink const& each) { return std::pair(each.prefix, each.link == preferred); };
    for (net::AddressOnLink const& each : addresses)
        if (in_subnet(other, {each.address, each.prefix}) && (best == nullptr || rank(each) > rank(*best))) best = &each;
    return best;
}

int link_towards(IpAddress const& host, int preferred) {
    clients::ChosenRoute const route = clients::chosen_route({.v6 = host.v6}, host);
    return route.error != 0 ? 0 : route.link != 0 ? route.link : preferred;
}

HostApproach approach_of(IpAddress const& host, NodeNetwork const& network, std::vector<IpAddress> const& unknown, int preferred) {
    auto const* const near = nearest_address(network.addresses, host, preferred);
    HostApproach approach{host, near != nullptr ? near->link : link_towards(host, preferred), near != nullptr};
    for (net::AddressOnLink const& each : network.addresses)
        if (each.link == approach.link && each.address.v6 == host.v6 && is_link_local(each.address) == is_link_local(host))
            (std::ranges::contains(unknown, each.address) ? approach.unknown : approach.known).push_back(each.address);
    if (approach.known.empty()) approach.link = 0;
    return approach;
}

NodeNetwork read_node_network(std::string const& rules, TryFirewall const& trial) {
    NodeNetwork network;
    int const loopback = static_cast<int>(::if_nametoindex("lo"));
    network.addresses = value_or_throw(net::list_addresses());
    std::erase_if(network.addresses, [loopback](net::AddressOnLink const& each) { return each.link == loopback; });
    procedures::Texts const named = named_networks(rules, SIZE_MAX);
    std::vector<IpAddress> unknown;
    int clients_link = 0;
    for (std::string const& text : trial.virtual_addresses) {
        IpAddress const address = value_or_throw(parse_address(text));
        auto const* const near = nearest_address(network.addresses, address, 0);
        if (near == nullptr) continue;
        clients_link = near->link;
        if (std::ranges::contains(network.addresses, address, &net::AddressOnLink::address)) continue;
        network.addresses.push_back({.link = near->link, .prefix = near->prefix, .address = address});
        if (!std::ranges::contains(named, text)) unknown.push_back(address);
    }
    for (std::string const& host : trial.hosts)
        network.approaches.push_back(approach_of(value_or_throw(parse_gateway(host)), network, unknown, clients_link));
    // A machine may have hundreds of containers' interfaces, which have only a link-local address.
    std::unique_ptr<struct if_nameindex, decltype(&::if_freenameindex)> const all(::if_nameindex(), ::if_freenameindex);
    for (auto const* each = all.get(); each != nullptr && each->if_index != 0; ++each) {
        int const link = static_cast<int>(each->if_index);
        if (link != loopback &&
            (rules.contains(each->if_name) || std::ranges::contains(network.approaches, link, &HostApproach::link)))
            network.interfaces[link] = each->if_name;
    }
    for (auto const& [path, value] : std::views::zip(forwarding_switches, network.forwarding))
        if (auto const text = os::read_file(path, 16)) value = *text;
    return network;
}

std::string far_end_of(int link) {
    return fmt::format("far-end{}", link);
}

void build_node_network(NodeNetwork const& network) {
    std::string commands = "link set dev lo up\n";
    for (auto const& [link, name] : network.interfaces)
        commands += fmt::format(
            "link add name {0} address {2} type veth peer name {1}\nlink set dev {0} arp off up\nlink set dev {1} arp off up\n",
            name, far_end_of(link), net::format_mac(ProbeWire::node_mac));
    for (net::AddressOnLink const& each : network.addresses)
        if (network.interfaces.contains(each.link))
            commands += fmt::format("address replace {}/{} dev {}{}\n", format_address(each.address), each.prefix,
                                    network.interfaces.at(each.link), each.address.v6 ? " nodad" : "");
    for (HostApproach const& each : network.approaches)
        if (each.link != 0 && !each.is_neighbour)
            commands += fmt::format("route replace {} dev {}\n", format_address(each.host), network.interfaces.at(each.link));
    os::ProgramOptions options = os::system_query;
    options.input = commands;
    value_or_throw(os::output_of({"ip", "-batch", "-"}, options));
    for (auto const& [path, value] : std::views::zip(forwarding_switches, network.forwarding))
        if (UniqueFd const file(::open(path, O_WRONLY | O_CLOEXEC)); file) (void)os::write_all(file.get(), value);
}

// The calling thread leaves the machine's network for good.
procedures::Texts try_in_own_namespace(SiteRules const& rules, NodeNetwork const& network, TryFirewall const& trial) {
    if (::unshare(CLONE_NEWNET) != 0)
        throw std::system_error(errno, std::generic_category(), "no network namespace can be created");
    build_node_network(network);
    load_into_this_namespace(rules);
    ProbeWire wire(trial.ports);
    procedures::Texts rows;
    for (procedures::ServedPort const& port : trial.ports) {
        std::string& row = rows.emplace_back();
        for (HostApproach const& each : network.approaches) {
            auto const is_open = [&](IpAddress const& address) {
                return wire.admits(far_end_of(each.link), each.host, address, port);
            };
            if (each.link == 0)
                row += admission::unrouted;
            else if (std::ranges::any_of(each.known, is_open))
                row += admission::granted;
            else
                row += std::ranges::any_of(each.unknown, is_open) ? admission::at_new_address : admission::refused;
        }
    }
    return rows;
}

}  // namespace

procedures::Texts try_copy(SiteRules const& rules, TryFirewall const& trial) {
    NodeNetwork const network = read_node_network(whole_text(rules), trial);
    if (!rules.empty()) return std::async(std::launch::async, [&] { return try_in_own_namespace(rules, network, trial); }).get();
    std::string row;
    for (HostApproach const& each : network.approaches) row += each.link == 0 ? admission::unrouted : admission::granted;
    return std::views::repeat(row, trial.ports.size()) | std::ranges::to<procedures::Texts>();
}

}  // namespace clusterd::firewalls
