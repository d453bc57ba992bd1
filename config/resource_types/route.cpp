// The descriptor of the resource type <route>.
#include "config/text/interfaces.hpp"
#include "config/text/values.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"

#include <algorithm>
#include <set>

namespace clusterd {
namespace {

// The kernel identifies a route by its destination, metric and table.
std::string route_identity(ElementAttributes const& given, IpPrefix const& destination) {
    std::string metric = given.given("metric") ? given.text("metric") : "0";
    if (destination.address.v6 && metric == "0") metric = "1024";
    return format_address(destination.address) + "/" + std::to_string(destination.length) + " with metric " + metric +
           " in table " + given.text("table");
}

void validate_route_weights(ElementValidation const& element, std::size_t gateways) {
    if (!element.given.given("weights")) return;
    auto const weights = split_blanks(element.given.text("weights"));
    auto const is_valid = [](std::string const& word) {
        auto const weight = parse_integer(word);
        return weight && *weight >= 1 && *weight <= 256;
    };
    if (gateways < 2)
        element.attribute_error("weights", "weights need at least two addresses in the attribute 'gateway'");
    else if (weights.size() != gateways || !std::ranges::all_of(weights, is_valid))
        element.attribute_error("weights",
                                "write one number from 1 to 256 for each of the " + std::to_string(gateways) + " gateways");
}

void validate_next_hops(ElementValidation const& element, IpPrefix const& destination) {
    ElementAttributes const& given = element.given;
    auto const require_same_family = [&](std::string const& name, std::string const& text, IpAddress const& address) {
        if (address.v6 != destination.address.v6)
            element.attribute_error(name, text + " and " + given.text("destination") + " must both be IPv4 or both be IPv6");
    };
    auto const gateways = split_blanks(given.text("gateway"));
    auto const source = parse_address(given.text("source"));
    if (gateways.empty() && !source && !given.given("interface"))
        element.error("the route has no next hop; add the attribute 'gateway', 'interface' or both");
    std::set<IpAddress> seen;
    for (std::string const& text : gateways) {
        IpAddress const gateway = *parse_gateway(text);
        if (is_link_local(gateway) && !given.given("interface"))
            element.attribute_error("gateway", "a route with a link-local address also needs the attribute 'interface'");
        require_same_family("gateway", text, gateway);
        if (!seen.insert(gateway).second)
            element.attribute_error("gateway", text + " is listed twice; to prefer a gateway, use the attribute 'weights'");
    }
    if (source) require_same_family("source", given.text("source"), *source);
    validate_route_weights(element, gateways.size());
}

void validate_route(ElementValidation const& element) {
    ElementAttributes const& given = element.given;
    if (!given.given("destination")) return;
    IpPrefix const destination = *parse_network(given.text("destination"));
    if (!given.written("type") || given.text("type") == "unicast") {
        validate_next_hops(element, destination);
    } else if (given.given("type")) {
        for (char const* name : {"gateway", "weights", "interface", "source"})
            if (given.given(name))
                element.attribute_error(name,
                                        "a route of the type " + given.text("type") + " has no next hop; remove the attribute");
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
        {.name = "type",
         .kind = AttributeKind::choice,
         .description = "unicast (the default) forwards packets; blackhole discards them silently; unreachable and prohibit reject "
                        "them with an ICMP error",
         .choices = {"unicast", "blackhole", "unreachable", "prohibit"}},
        {.name = "gateway",
         .kind = AttributeKind::gateway,
         .description = "the next hop, or the next hops of a multipath route; if this attribute is not set, the destination is "
                        "directly connected to the interface",
         .max = "16"},
        {.name = "weights",
         .kind = AttributeKind::text,
         .description = "each gateway's share of the connections, as one number from 1 to 256 for each gateway; by default, the "
                        "shares are equal"},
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
        .traits = {.leads_clients_here = true, .may_freeze = true},
        .repairable = true,
        .may_differ_per_node = true,
        .may_be_provided = true,
        .adds_route = true,
        .validate = validate_route,
    };
}

}  // namespace clusterd
