// The descriptor of the resource type <virtual-server>.
#include "config/attributes.hpp"
#include "config/resource_types/address_lists.hpp"
#include "config/resource_types/virtual_servers.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"

#include <algorithm>

namespace clusterd {
namespace {

void validate_virtual_server(ElementValidation const& element) {
    ElementAttributes const& given = element.given;
    if (given.written("fwmark") && (given.written("address") || given.written("port") || given.written("protocol")))
        element.error("use either the attribute 'fwmark', or the attributes 'address', 'port' and 'protocol'");
    if (!given.written("fwmark") && !(given.written("address") && given.written("port")))
        element.error("add the attributes 'address' and 'port', or the attribute 'fwmark'");
    if (given.integer("port", -1) == 0 && !given.written("persistence"))
        element.attribute_error("port", "0 means all ports, and needs the attribute 'persistence'");
    if (given.duration("persistence") % std::chrono::seconds(1) != Duration{0})
        element.attribute_error("persistence", "use whole seconds");
    if (auto const sorry = parse_server_endpoint(given.text("sorry-server")); given.given("sorry-server") && !sorry)
        element.attribute_error("sorry-server", quoted(given.text("sorry-server")) + " " + sorry.error());
}

void validate_real_servers(Spec const& spec, ResourceSpec const& resource, Validation& file) {
    Attributes const attributes(resource.attributes);
    RealServers servers = real_servers_of(resource);
    if (servers.empty()) return file.error(resource, "there is no server to forward to; add <real-server address=\"...\"/>");
    auto const address = parse_address(attributes.text("address"));
    bool const v6 = address ? address->v6 : servers.begin()->first.address.v6;
    std::string const identity = address ? attributes.text("protocol", "tcp") + " " + format_address(*address) + " port " +
                                               std::to_string(attributes.number("port", 0))
                                         : std::string(v6 ? "IPv6" : "IPv4") + " fwmark " + attributes.text("fwmark");
    file.require_unique("virtual-server " + identity, "the service " + identity, {tag_of(resource), resource.line});
    if (auto const sorry = parse_server_endpoint(attributes.text("sorry-server")); sorry && !servers.insert({*sorry, {}}).second)
        file.error(resource, "the sorry server " + format_server_endpoint(*sorry) + " is also a real server; use another server");
    for (auto const& entry : servers) {
        std::string const host = format_address(entry.first.address);
        if (entry.first.address.v6 != v6)
            file.error(resource,
                       host + " is not an " + (v6 ? "IPv6" : "IPv4") + " address; use one virtual server for each IP version");
        auto const is_own = [&](NodeSpec const& node) { return std::ranges::count(node.links, host, &LinkSpec::address) != 0; };
        if (attributes.text("method") != "nat" && std::ranges::any_of(spec.nodes, is_own))
            file.warning(resource, host + " is a node of this cluster. With method=" + quoted(attributes.text("method")) +
                                       " a server needs the virtual IP address, which clusterd blocks on the standby node; use "
                                       "servers on other machines");
    }
}

// The address firewall keeps a node without a permit from forwarding, so the address must move with the virtual server.
void validate_virtual_address(GroupSpec const& group, ResourceSpec const& resource, std::map<IpAddress, std::string> const& groups,
                              Validation& file) {
    auto const address = parse_address(Attributes(resource.attributes).text("address"));
    if (!address) return;
    auto const holder = groups.find(*address);
    if (holder == groups.end())
        file.warning(resource, format_address(*address) +
                                   " is not the address of an <ip-address>, so nothing stops a node that hangs from forwarding "
                                   "connections; add an <ip-address> to the group");
    else if (holder->second != group.name)
        file.error(resource, format_address(*address) + " belongs to group " + quoted(holder->second) +
                                 "; put the virtual server into that group");
}

void validate_virtual_servers(Spec& spec, Validation& file) {
    std::map<IpAddress, std::string> groups_by_address;
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& resource : group.resources) {
            if (!resource.traits.floating_address) continue;
            if (auto const list = parse_address_list(Attributes(resource.attributes).text("address")))
                for (ListedAddress const& listed : *list) groups_by_address[listed.prefix.address] = group.name;
        }
    }
    if (file.problems().any_error()) return;  // An invalid attribute counts as missing, and would cause further errors here.
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& resource : group.resources) {
            if (resource.type != "virtual-server") continue;
            validate_real_servers(spec, resource, file);
            validate_virtual_address(group, resource, groups_by_address, file);
        }
    }
}

}  // namespace

TypeInfo virtual_server_type() {
    using enum AttributeKind;
    std::vector<Attribute> attributes{
        {.name = "address", .kind = address, .description = "the virtual IP address that clients connect to"},
        {.name = "port",
         .kind = integer,
         .description = "the port that clients connect to; 0 means all ports",
         .min = "0",
         .max = "65535"},
        {.name = "protocol",
         .kind = choice,
         .description = "the transport protocol; by default tcp",
         .choices = {"tcp", "udp", "sctp"}},
        {.name = "fwmark",
         .kind = integer,
         .description = "the firewall mark of the packets to balance, instead of an address, a port and a protocol",
         .min = "1",
         .max = "4294967295"},
        {.name = "scheduler",
         .kind = choice,
         .description = "the IPVS scheduler that chooses a real server for each new connection",
         .default_value = "wlc",
         .choices = {"rr", "wrr", "lc", "wlc", "lblc", "lblcr", "dh", "sh", "sed", "nq", "fo", "ovf", "mh", "twos"}},
        {.name = "method",
         .kind = choice,
         .description =
             "how packets are forwarded. nat: with address translation; dr: by direct routing; tun: in an IP-in-IP tunnel",
         .default_value = "nat",
         .choices = {"nat", "dr", "tun"}},
        {.name = "persistence",
         .kind = duration,
         .description = "how long new connections of a client keep going to the same real server; by default, not at all",
         .min = "1s",
         .max = "31d"},
        {.name = "sorry-server",
         .kind = text,
         .description = "the ADDRESS:PORT that gets the connections while all real servers are down"},
    };
    return {
        .name = "virtual-server",
        .description = "an IPVS (LVS) load balancer that checks its real servers",
        .needs_root = true,
        .attributes = std::move(attributes),
        .example = R"(<virtual-server name="web-lb" address="10.0.0.100" port="80">)"
                   R"(<real-server address="10.0.1.21" check="http"/></virtual-server>)"
                   "\n"
                   R"(<ip-address name="web-ip" address="10.0.0.100/24" interface="eth0" depends="web-lb"/>)",
        .derived = {{"real-server", OnChange::replace_driver}},
        .repairable = true,
        .validate = validate_virtual_server,
        .validate_file = validate_virtual_servers,
    };
}

}  // namespace clusterd
