// Performs the actions of firewall_trial.hpp.
#include "clusterd/features/standby/job/clients/served_ports.hpp"
#include "clusterd/features/standby/job/firewall/firewall_copy.hpp"
#include "clusterd/features/standby/job/jobs.hpp"
#include "clusterd/features/standby/model/firewall_texts.hpp"
#include "clusterd/platform/net/netlink.hpp"
#include "clusterd/platform/os/value_or_throw.hpp"
#include "clusterd/wire/machine_facts.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace clusterd::firewalls {
namespace {

using procedures::FirewallOutline;
using procedures::ServedPort;

std::string subnet_text(net::AddressOnLink own) {
    for (int bit = own.prefix; bit < 128; ++bit)
        own.address.bytes.at(static_cast<std::size_t>(bit / 8)) &=
            static_cast<std::uint8_t>(~(0x80U >> static_cast<unsigned>(bit % 8)));
    return fmt::format("{}/{}", format_address(own.address), own.prefix);
}

void add_served_port(std::vector<ServedPort>& ports, ServedPort const& port) {
    auto const identity = [](ServedPort const& each) { return std::tie(each.group, each.number, each.udp); };
    auto const known = std::ranges::find(ports, identity(port), identity);
    if (known != ports.end()) {
        known->v4 |= port.v4;
        known->v6 |= port.v6;
    } else if (ports.size() < procedures::most_tried_ports) {
        ports.push_back(port);
    }
}

FirewallOutline describe_firewall(procedures::DescribeFirewall const& action) {
    SiteRules const rules = read_site_rules();
    std::string const text = whole_text(rules);
    FirewallOutline outline{.listing = listing_command(rules),
                            .networks = named_networks(text, procedures::most_firewall_networks)};
    std::set<std::string> subnets;
    for (net::AddressOnLink const& own : value_or_throw(net::list_addresses())) {
        outline.addresses.push_back(format_address(own.address));
        if (subnets.size() < procedures::most_firewall_networks) subnets.insert(subnet_text(own));
    }
    outline.networks.append_range(subnets);
    if (!rules.empty()) outline.digest = machine::digest_of(text);
    for (ServedPort const& port : clients::public_ports_of(action.owners)) add_served_port(outline.ports, port);
    // A socket knows its address families better than the configuration does.
    for (ServedPort const& port : action.ports)
        if (std::ranges::none_of(outline.ports, [&port](auto const& each) { return each.number == port.number && !each.udp; }))
            add_served_port(outline.ports, port);
    std::ranges::sort(outline.ports, {}, [](ServedPort const& each) { return std::tie(each.udp, each.number, each.group); });
    return outline;
}

}  // namespace

void offer_firewall_trials(procedures::Performer& performer) {
    performer.offer<procedures::DescribeFirewall>(describe_firewall);
    performer.offer<procedures::TryFirewall>([](auto const& trial) { return try_copy(read_site_rules(), trial); });
}

}  // namespace clusterd::firewalls
