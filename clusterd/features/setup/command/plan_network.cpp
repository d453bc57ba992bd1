// The network part of plan.hpp: the virtual address's interfaces, the links and the service's port.
#include "clusterd/features/setup/command/plan.hpp"

#include "config/parse.hpp"
#include "config/text/interfaces.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <tuple>

namespace clusterd::tool::setup {
namespace {

bool subnet_contains(OwnAddress const& own, std::string const& address) {
    auto const base = parse_address(own.address);
    auto const member = parse_address(address);
    return base && member && in_subnet(*member, {*base, own.prefix});
}

OwnAddress const* find_own_address(MachineFacts const& machine, std::string const& text) {
    auto const address = parse_address(text);
    for (OwnAddress const& own : machine.addresses)
        if (address && own.address == format_address(*address)) return &own;
    return nullptr;
}

std::string networks_of(MachineFacts const& machine) {
    std::vector<std::string> networks;
    for (OwnAddress const& own : machine.addresses)
        networks.push_back(fmt::format("{}/{} on {}", own.address, own.prefix, own.interface));
    return networks.empty() ? "no address" : fmt::format("{}", fmt::join(networks, ", "));
}

Result<std::vector<PlannedLink>> chosen_links(std::vector<std::string> const& chosen, PairFacts const& facts) {
    std::vector<PlannedLink> links;
    for (std::string const& text : chosen) {
        std::array const addresses{text.substr(0, text.find(',')), text.substr(text.find(',') + 1)};
        PlannedLink& link = links.emplace_back();
        for (std::size_t node = 0; node < 2; ++node) {
            OwnAddress const* const own = find_own_address(facts[node], addresses[node]);
            if (own == nullptr)
                return Error{fmt::format("--link {}: {} does not have the address {}. That machine has {}", text, facts[node].name,
                                         addresses[node], networks_of(facts[node]))};
            link.ends[node] = *own;
        }
    }
    return links;
}

// An address that both machines have, such as that of a container bridge, does not lead to the other machine.
bool could_be_link(PlannedLink const& link, PairFacts const& facts) {
    return subnet_contains(link.ends[0], link.ends[1].address) && subnet_contains(link.ends[1], link.ends[0].address) &&
           find_own_address(facts[0], link.ends[1].address) == nullptr &&
           find_own_address(facts[1], link.ends[0].address) == nullptr;
}

}  // namespace

Result<Done> place_address(std::string const& address, PairFacts const& facts, Plan& plan) {
    auto const wanted = parse_virtual_address(address);
    if (!wanted) return Error{fmt::format("--address '{}' {}", address, wanted.error())};
    plan.address = *wanted;
    std::string const text = format_address(wanted->address);
    for (std::size_t node = 0; node < 2; ++node) {
        if (OwnAddress const* const own = find_own_address(facts[node], text))
            return Error{
                fmt::format("{} is already configured on {} of {}. Choose an unused address, or stop the program that manages "
                            "this address, such as keepalived",
                            text, own->interface, facts[node].name)};
        OwnAddress const* best = nullptr;
        for (OwnAddress const& own : facts[node].addresses)
            if (subnet_contains(own, text) && (best == nullptr || own.prefix > best->prefix)) best = &own;
        if (best == nullptr)
            return Error{fmt::format("{} is in no subnet of {}, which has {}. Choose an address in a subnet of both machines{}",
                                     text, facts[node].name, networks_of(facts[node]),
                                     facts[node].hypervisor.empty() ? "" : ". A cloud's floating address needs an <api-address>")};
        plan.interfaces[node] = best->interface;
        if (plan.address.length == 0) plan.address.length = best->prefix;
    }
    std::string const whole = fmt::format("{}/{}", text, plan.address.length);
    if (auto const usable = parse_address_prefix(whole); !usable)
        return Error{fmt::format("--address {} {}", whole, usable.error())};
    return Done{};
}

Result<std::vector<PlannedLink>> candidate_links(std::vector<std::string> const& chosen, PairFacts const& facts, Plan const& plan) {
    if (!chosen.empty()) return chosen_links(chosen, facts);
    std::vector<PlannedLink> possible;
    for (OwnAddress const& local : facts[0].addresses)
        for (OwnAddress const& peer : facts[1].addresses)
            if (could_be_link({{local, peer}}, facts)) possible.push_back({{local, peer}});
    auto const rank = [&](PlannedLink const& link) {
        return std::tuple(link.ends[0].interface == plan.interfaces[0], !link.ends[0].permanent || !link.ends[1].permanent,
                          link.ends[0].address.find(':') != std::string::npos);
    };
    std::stable_sort(possible.begin(), possible.end(), [&](auto const& a, auto const& b) { return rank(a) < rank(b); });
    // A second link on the same cable would add nothing.
    std::vector<PlannedLink> links;
    std::set<std::string> used;
    for (PlannedLink const& link : possible)
        if (used.insert(link.ends[0].interface).second) links.push_back(link);
    if (links.size() > config_max_links) links.erase(links.begin() + config_max_links - 1, links.end() - 1);
    if (links.empty())
        return Error{
            fmt::format("the machines have no subnet in common: {} has {}, and {} has {}. Name a link with --link LOCAL,PEER",
                        facts[0].name, networks_of(facts[0]), facts[1].name, networks_of(facts[1]))};
    return links;
}

std::vector<std::string> resource_units(PairFacts const& facts) {
    std::vector<std::string> units;
    for (std::size_t index = 0; index < facts[0].units.size(); ++index) {
        UnitFacts const& unit = facts[0].units[index];
        units.push_back(unit.socket_activated && facts[1].units.at(index).socket_activated ? socket_of(unit.name) : unit.name);
    }
    return units;
}

int port_of_profile(PairFacts const& facts, Plan const& plan, std::size_t unit) {
    std::vector<std::pair<std::string, int>> listeners;
    for (MachineFacts const& machine : facts)
        if (unit < machine.units.size())
            for (ListeningPort const& each : machine.units[unit].ports) listeners.emplace_back(each.address, each.port);
    return unit < plan.units.size() ? port_to_check(profile_of_unit(plan.profiles, plan.units[unit]), listeners) : 0;
}

int proposed_port(PairFacts const& facts, Plan const& plan) {
    if (int const known = port_of_profile(facts, plan, 0); known != 0) return known;
    std::set<int> ports;
    for (MachineFacts const& machine : facts) {
        if (machine.units.empty()) continue;
        for (ListeningPort const& listener : machine.units.front().ports)
            if (listener.address.empty() || listener.address == format_address(plan.address.address)) ports.insert(listener.port);
    }
    return ports.empty() ? 0 : *ports.begin();
}

}  // namespace clusterd::tool::setup
