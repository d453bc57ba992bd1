#include "clusterd/features/standby/model/firewall_comparison.hpp"

#include "clusterd/features/standby/model/messages/client_survey.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/reach.hpp"
#include "config/text/private_address.hpp"
#include "config/types.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <set>

namespace clusterd::firewalls {
namespace {

namespace admission = procedures::admission;

int bits_of(IpAddress const& address) {
    return address.v6 ? 128 : 32;
}

// The first address after the network of this length.
IpAddress address_after(IpAddress address, int length) {
    for (int bit = length - 1; bit >= 0; --bit) {
        std::uint8_t& byte = address.bytes.at(static_cast<std::size_t>(bit / 8));
        auto const mask = static_cast<std::uint8_t>(0x80U >> static_cast<unsigned>(bit % 8));
        byte ^= mask;
        if ((byte & mask) != 0) break;
    }
    return address;
}

// A host cannot have the address of a node, or the first or last one of a subnet.
void add_first_host(std::set<IpAddress>& hosts, IpAddress address, std::set<std::string> const& taken) {
    auto const is_reserved = [&taken](IpAddress const& each) {
        std::uint8_t const last = each.bytes.at(each.v6 ? 15 : 3);
        return last == 0 || last == 255 || taken.contains(format_address(each));
    };
    while (is_reserved(address)) address = address_after(address, bits_of(address));
    bool const is_routable = address.v6 ? address.bytes[0] != 0 : address.bytes[0] != 0 && address.bytes[0] != 127;
    if (is_routable && parse_gateway(format_address(address))) hosts.insert(address);
}

// Banning a single public address from a public port is routine, and each node has its own bans.
bool is_public_ban(std::string const& host, FirewallOutline const& outline, Texts const& hosts, std::string const& admissions) {
    auto const address = parse_gateway(host);
    if (!address || is_private_address(*address) || !std::ranges::contains(outline.networks, host)) return false;
    auto const anyone = std::ranges::find(hosts, address->v6 ? clients::any_client_v6 : clients::any_client);
    return anyone != hosts.end() && admissions[static_cast<std::size_t>(anyone - hosts.begin())] == admission::granted;
}

void count_host(PortAccess& access, std::string const& host, char first, char second) {
    auto const keep_example = [&host](std::string& example, bool applies) {
        if (applies && example.empty()) example = host;
    };
    keep_example(access.admitted, first == admission::granted);
    keep_example(access.refused, first != admission::granted);
    keep_example(access.through_new_address, first == admission::at_new_address);
    keep_example(access.only_by_first, first == admission::granted && second == admission::refused);
    keep_example(access.only_by_second, first != admission::granted && second != admission::refused);
}

}  // namespace

int port_of_type(ResourceSpec const& resource) {
    Attributes const given(resource.attributes);
    if (resource.type == "file-share") return given.text("protocol") == "smb" ? 445 : 2049;
    if (resource.type == "print-queue") return 631;
    return resource.traits.replicated ? given.number("port", 0) : 0;
}

void add_resource(procedures::DescribeFirewall& action, std::string const& group, ResourceSpec const& resource) {
    if (!is_reached_at_group(resource)) return;
    if (int const port = port_of_type(resource); port != 0)
        action.ports.push_back({group, resource.name, port});
    else if (descriptor_of(resource).is_server)
        action.owners.push_back({group, resource.name, Attributes(resource.attributes).text("unit")});
}

procedures::TryFirewall plan_trial(FirewallOutline const& first, FirewallOutline const& second, Texts virtual_addresses) {
    std::set<std::string> taken(virtual_addresses.begin(), virtual_addresses.end());
    std::set<IpAddress> hosts;
    for (FirewallOutline const* const outline : {&first, &second}) taken.insert_range(outline->addresses);
    for (FirewallOutline const* const outline : {&first, &second}) {
        for (std::string const& text : outline->networks) {
            if (auto const address = parse_gateway(text)) {
                if (!taken.contains(text)) hosts.insert(*address);
                add_first_host(hosts, address_after(*address, bits_of(*address)), taken);
            } else if (auto const network = parse_network(text)) {
                add_first_host(hosts, network->address, taken);
                add_first_host(hosts, address_after(network->address, network->length), taken);
            }
        }
    }
    for (char const* const anyone : {clients::any_client, clients::any_client_v6}) hosts.insert(*parse_gateway(anyone));
    std::erase_if(hosts, [](IpAddress const& host) { return host.bytes[0] == (host.v6 ? 0 : 127); });
    return {first.ports, hosts | std::views::transform(format_address) | std::ranges::to<Texts>(), std::move(virtual_addresses)};
}

std::vector<PortAccess> compare_access(procedures::TryFirewall const& trial, FirewallOutline const& of_first, Texts const& first,
                                       Texts const& second) {
    std::vector<PortAccess> all;
    for (auto const& [port, by_first, by_second] : std::views::zip(trial.ports, first, second)) {
        PortAccess& access = all.emplace_back(PortAccess{port});
        if (by_first.size() != trial.hosts.size()) continue;
        for (auto const& [host, one, two] : std::views::zip(trial.hosts, by_first, by_second)) {
            bool const is_served = host.contains(':') ? port.v6 : port.v4;
            if (is_served && one != admission::unrouted && two != admission::unrouted &&
                !is_public_ban(host, of_first, trial.hosts, by_first))
                count_host(access, host, one, two);
        }
    }
    return all;
}

std::string port_words(ServedPort const& port) {
    return fmt::format("{} port {}", port.udp ? "UDP" : "TCP", port.number);
}

std::string advice_to_close(std::string const& open, std::string const& closed, std::string const& listing) {
    return fmt::format(
        "Give {0} the firewall rules that '{2}' shows on {1}. Exchange the two nodes' addresses in them, so that the cluster's "
        "own ports stay open.",
        open, closed, listing);
}

}  // namespace clusterd::firewalls
