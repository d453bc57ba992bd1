// The descriptor of the resource type <route>.
#include "config/interfaces.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"
#include "config/values.hpp"

namespace clusterd {
namespace {

// The kernel identifies a route by its destination, metric and table.
std::string route_identity(ElementAttributes const& given, IpPrefix const& destination) {
    std::string metric = given.given("metric") ? given.text("metric") : "0";
    if (destination.address.v6 && metric == "0") metric = "1024";
    return format_address(destination.address) + "/" + std::to_string(destination.length) + " with metric " + metric +
           " in table " + given.text("table");
}

void validate_route(ElementValidation const& element) {
    ElementAttributes const& given = element.given;
    if (!given.given("destination")) return;
    IpPrefix const destination = *parse_network(given.text("destination"));
    auto const gateway = parse_gateway(given.text("gateway"));
    auto const source = parse_address(given.text("source"));
    if (!gateway && !source && !given.given("interface"))
        element.error("the route has no next hop; add the attribute 'gateway', 'interface' or both");
    if (gateway && is_link_local(*gateway) && !given.given("interface"))
        element.attribute_error("gateway", "a route with a link-local address also needs the attribute 'interface'");
    for (auto const& [name, address] : {std::pair{"gateway", &gateway}, {"source", &source}}) {
        if (*address && (*address)->v6 != destination.address.v6)
            element.attribute_error(name,
                                    given.text(name) + " and " + given.text("destination") + " must both be IPv4 or both be IPv6");
    }
    std::string const identity = route_identity(given, destination);
    element.require_unique("destination", "route " + identity, "the route to " + identity);
}

}  // namespace

TypeInfo route_type() {
    std::vector<Attribute> attributes{
        {.name = "destination",
         .kind = AttributeKind::network,
         .description = "the destination network; 0.0.0.0/0 and ::/0 are the default routes",
         .required = true},
        {.name = "gateway",
         .kind = AttributeKind::gateway,
         .description = "the next hop; if this attribute is not set, the destination is directly connected to the interface"},
        {.name = "interface",
         .kind = AttributeKind::interface,
         .description = "the outgoing interface; by default, the kernel chooses the interface that reaches the gateway"},
        {.name = "source",
         .kind = AttributeKind::address,
         .description = "the preferred source address for packets that use this route"},
        {.name = "metric",
         .kind = AttributeKind::integer,
         .description = "the route's metric; if two routes lead to the same network, the kernel uses the route with the lower "
                        "metric; by default 0 (IPv6: 1024)",
         .min = "0",
         .max = "4294967295"},
        {.name = "table",
         .kind = AttributeKind::integer,
         .description = "the routing table; 254 is the main table",
         .default_value = "254",
         .min = "1",
         .max = "4294967295"},
    };
    return {
        .name = "route",
        .description = "an IP route that exists only on the node that owns the group",
        .needs_root = true,
        .attributes = std::move(attributes),
        .example = R"(<ip-address name="web-ip" address="10.0.0.100/24" interface="eth0"/>)"
                   "\n"
                   R"(<route name="to-branch" destination="10.1.0.0/16" gateway="10.0.0.254" interface="eth0" )"
                   R"(source="10.0.0.100" depends="web-ip"/>)",
        .traits = {.leads_clients_here = true},
        .repairable = true,
        .may_differ_per_node = true,
        .validate = validate_route,
    };
}

}  // namespace clusterd
