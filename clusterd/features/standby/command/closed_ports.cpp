#include "clusterd/features/standby/command/closed_ports.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/survey.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool {
namespace {

using firewalls::PortAccess;

// Such as "TCP port 8080 to hosts such as 10.0.0.1". It is empty if no port has such a host.
std::string ports_closed_to(std::vector<PortAccess> const& all, std::string PortAccess::* host) {
    procedures::Texts ports;
    std::string example;
    for (PortAccess const& access : all) {
        if ((access.*host).empty()) continue;
        ports.push_back(firewalls::port_words(access.port));
        if (example.empty()) example = access.*host;
    }
    return ports.empty() ? "" : fmt::format("{} to hosts such as {}", listed(ports), example);
}

}  // namespace

NewPorts new_ports(Spec const& present, Spec const& planned) {
    NewPorts ports;
    for (GroupSpec const& group : planned.groups) {
        if (!group.possible[0] || !group.possible[1]) continue;
        for (std::string const& text : machine::floating_addresses(group))
            if (auto const address = parse_address(text.substr(0, text.find('/'))))
                ports.virtual_addresses.push_back(format_address(*address));
        for (ResourceSpec const& resource : group.resources)
            if (find_by_name(present, resource.name).resource == nullptr)
                firewalls::add_resource(ports.served, group.name, resource);
    }
    return ports;
}

procedures::Texts require_closed_ports(procedures::MachinePair const& pair, std::string const& first, NewPorts const& ports) {
    if (ports.served.owners.empty() && ports.served.ports.empty()) return {};
    procedures::Machine& home = pair.node(first);
    procedures::Machine& peer = *pair.nodes[pair.nodes[0].get() == &home ? 1 : 0];
    firewalls::FirewallOutline outline;
    std::vector<PortAccess> access;
    auto const failure = pair.attempt([&] {
        outline = home.perform(ports.served);
        if (outline.digest.empty() || outline.ports.empty()) return;
        auto const trial = firewalls::plan_trial(outline, peer.perform(procedures::DescribeFirewall{}), ports.virtual_addresses);
        access = firewalls::compare_access(trial, outline, home.perform(trial), peer.perform(trial));
    });
    if (failure)
        return {fmt::format("The firewalls of {} and {} cannot be compared: {}. Make sure yourself that both close the same ports.",
                            home.name, peer.name, trim_end(failure->message, ". \n"))};
    if (std::string const closed = ports_closed_to(access, &PortAccess::through_new_address); !closed.empty())
        throw procedures::Stop{procedures::exit_refused,
                               fmt::format("the firewall of {0} closes {1}, but only at its own address, so the virtual address "
                                           "would admit them. Make those rules apply to every address. '{2}' shows them",
                                           home.name, closed, outline.listing)};
    if (std::string const closed = ports_closed_to(access, &PortAccess::only_by_second); !closed.empty())
        throw procedures::Stop{
            procedures::exit_refused,
            fmt::format("the firewall of {} closes {}, but {} would admit them. {} Then repeat this command", home.name, closed,
                        peer.name, firewalls::advice_to_close(peer.name, home.name, outline.listing))};
    return {};
}

}  // namespace clusterd::tool
