#include "clusterd/features/standby/duty/clients/survey_plan.hpp"

#include "clusterd/features/standby/model/firewall_comparison.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/address_lists.hpp"
#include "config/resource_types/data.hpp"
#include "config/resource_types/reach.hpp"
#include "config/resource_types/udp_ports.hpp"
#include "config/text/interfaces.hpp"
#include "config/text/words.hpp"
#include "config/types.hpp"

#include <algorithm>

namespace clusterd::clients {
namespace {

using firewalls::port_of_type;
using AddressList = std::vector<std::string>;

AddressList floating_addresses_of(GroupSpec const& group, std::string const& node) {
    AddressList addresses;
    for (ResourceSpec const& resource : group.resources) {
        if (resource.type != "ip-address") continue;
        auto const prefix = parse_address_prefix(addresses_on(resource.attributes.at("address"), node));
        if (prefix && !is_link_local(prefix->address)) addresses.push_back(format_address(prefix->address));
    }
    return addresses;
}

// A database logs each refused login, and MariaDB blocks a host that abandons handshakes. A probe causes neither.
bool may_repeat(HealthSpec const& check) {
    Attributes const given(check.attributes);
    if (check.type == "tcp") return !given.text("send").empty() && given.number("port", 0) != 3306;
    return check.type == "http" || check.type == "dns" || check.type == "nfs" || check.type == "smb" || check.type == "redis";
}

void add_on_each(AddressList const& addresses, Port port, std::vector<Port>& ports) {
    for (std::string const& address : addresses) {
        port.address = address;
        auto const covers = [&port](Port const& known) {
            return known.number == port.number && known.address == port.address && known.claim >= port.claim && !known.udp;
        };
        if (ports.size() < most_ports && (!port.check.empty() || std::ranges::none_of(ports, covers))) ports.push_back(port);
    }
}

void plan_check(HealthSpec const& check, Port port, AddressList const& addresses, std::vector<Port>& ports) {
    Attributes const given(check.attributes);
    auto const url = parse_url(given.text("url"));
    std::string host = url ? given.text("connect", url->host) : given.text("address");
    auto const literal = parse_address(host);
    if (literal) host = format_address(*literal);
    port.number = url ? url->port : given.number("port", 0);
    port.udp = check.type == "dns";
    if (port.number == 0) return;
    if (may_repeat(check)) port.check = check.type;
    if (may_repeat(check) || url)
        for (auto const& [name, value] : check.attributes) port.attributes.push_back({name, value});
    bool const is_floating = std::ranges::find(addresses, host) != addresses.end();
    bool const is_local = host == "localhost" || host == "::1" || (literal && host.starts_with("127."));
    port.claim = is_floating ? Claim::check : Claim::local_check;
    if (is_floating) return add_on_each({host}, port, ports);
    if (is_local && !addresses.empty()) return add_on_each(addresses, port, ports);
    if (check.type == "http") add_on_each({""}, port, ports);
}

Service service_of(GroupSpec const& group, ResourceSpec const& resource, AddressList const& addresses) {
    Attributes const given(resource.attributes);
    auto const command = split_words(given.text("command"));
    Service service{group.name, resource.name, given.text("unit"), command && !command->empty() ? command->front() : "", addresses};
    for (FilesSpec const& files : group.files)
        if (files.reload.empty() || files.reload == resource.name) service.paths.push_back(files.path);
    for (ResourceSpec const& each : group.resources)
        if (is_data(each)) service.data.push_back(data_path_of(each));
    std::ranges::copy(udp_ports_of(resource), std::back_inserter(service.udp_ports));
    for (HealthSpec const& check : resource.health)
        if (auto const url = parse_url(Attributes(check.attributes).text("url")); url && !parse_address(url->host))
            service.checked_names.push_back(url->host);
    return service;
}

void plan_group(GroupSpec const& group, AddressList const& addresses, SurveyPlan& plan) {
    Survey& survey = plan.survey;
    for (GroupCheckSpec const& check : group.checks) plan_check(check.health, {group.name}, addresses, survey.ports);
    for (ResourceSpec const& resource : group.resources) {
        for (HealthSpec const& check : resource.health) plan_check(check, {group.name, resource.name}, addresses, survey.ports);
        if (addresses.empty()) continue;
        Attributes const given(resource.attributes);
        Port port{.group = group.name, .resource = resource.name, .number = port_of_type(resource), .claim = Claim::resource_type};
        if (port.number != 0 && is_reached_at_group(resource)) add_on_each(addresses, port, survey.ports);
        firewalls::add_resource(plan.served, group.name, resource);
        if (resource.traits.replicated) plan.replicated.insert(resource.name);
        if (descriptor_of(resource).is_server && survey.servers.size() < most_ports) {
            survey.servers.push_back({group.name, resource.name, given.text("unit"), addresses});
            survey.inquiry->services.push_back(service_of(group, resource, addresses));
        }
    }
}

// A group with addresses and no server at all is taken for a router.
bool may_forward(GroupSpec const& group) {
    auto const forwards = [](ResourceSpec const& resource) {
        return resource.type == "container" ||
               (resource.type == "virtual-server" && Attributes(resource.attributes).text("method") == "nat");
    };
    auto const serves = [](ResourceSpec const& resource) {
        return descriptor_of(resource).is_server || port_of_type(resource) != 0;
    };
    return std::ranges::any_of(group.resources, forwards) || std::ranges::none_of(group.resources, serves);
}

bool is_default_route(ResourceSpec const& resource) {
    return resource.type == "route" && resource.attributes.at("destination").ends_with("/0");
}

}  // namespace

SurveyPlan plan_survey(Spec const& spec, NodeIndex self, std::set<std::string> const& owned) {
    SurveyPlan plan;
    plan.survey.inquiry.emplace();
    Network& network = plan.survey.network;
    for (LinkSpec const& link : spec.nodes[at(self)].links) network.links.push_back(link.address);
    for (LinkSpec const& link : spec.nodes[at(other(self))].links) network.peer_links.push_back(link.address);
    for (GroupSpec const& group : spec.groups) {
        AddressList const addresses = floating_addresses_of(group, spec.nodes[at(self)].name);
        network.floating.insert(network.floating.end(), addresses.begin(), addresses.end());
        if (std::ranges::any_of(group.resources, is_default_route)) plan.manages_default_route = true;
        if (std::ranges::count(group.resources, "route", &ResourceSpec::type) > 0) plan.manages_routes = true;
        if (!group.client_check || !group.possible[at(self)]) continue;
        if (!addresses.empty()) plan.tests_routes = true;
        if (!addresses.empty() && may_forward(group)) plan.forwarding_group = group.name;
        if (!group.possible[at(other(self))]) plan.owner_only.insert(group.name);
        if (owned.contains(group.name)) plan_group(group, addresses, plan);
    }
    return plan;
}

}  // namespace clusterd::clients
