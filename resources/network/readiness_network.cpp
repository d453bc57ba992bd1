// The readiness checks of <ip-address>, <route> and <network-name>.
#include "resources/common/inspection_tools.hpp"
#include "resources/common/readiness_check.hpp"
#include "resources/network/route.hpp"

#include <fmt/format.h>
#include <net/if.h>

namespace clusterd {
namespace {

// For IPv6, the metric 0 means the default of 1024.
std::string advice_for_colliding_route(ResourceSpec route, DriverContext const& context, std::uint32_t metric) {
    while (metric > 1) {
        route.attributes["metric"] = std::to_string(--metric);
        if (!route_in_the_way(route, context)) return fmt::format("give the resource metric=\"{}\"", metric);
    }
    return "remove the node's route, or give it a higher metric";
}

}  // namespace

// The drivers of addresses and routes know best which interface they would use.
void check_ip_address_readiness(ReadinessCheck& check) {
    std::string const interface = check.attribute("interface");
    std::string const setting = "net/ipv6/conf/" + interface + "/disable_ipv6";
    bool const is_ipv6 = check.attribute("address").find(':') != std::string::npos;
    if (is_ipv6 && if_nametoindex(interface.c_str()) != 0 && read_inspected_file("/proc/sys/" + setting) != "0\n")
        check.fail("IPv6 is disabled on interface " + interface, "sysctl " + setting + "=0");
    check.require_no_obstacle();
}

// A collision never cancels a move, because a hook may remove the node's route first. A <script> is expected to do so.
void check_route_readiness(ReadinessCheck& check) {
    check.require_no_obstacle();
    auto const other = check.context != nullptr ? route_in_the_way(check.resource, *check.context) : std::nullopt;
    if (!other) return;
    std::string const problem =
        fmt::format("the node's own route {} has the same metric, {}", net::format_route(*other), other->metric);
    std::string const advice = advice_for_colliding_route(check.resource, *check.context, other->metric);
    if (check.request.provided)
        check.found.remarks.push_back({.message = problem, .next = "unless a dependency removes that route, " + advice});
    else
        check.doubt(problem, advice);
}

void check_network_name_readiness(ReadinessCheck& check) {
    check.require_program("nsupdate", "bind9-dnsutils");
    if (check.resource.attributes.contains("gss-keytab")) check.require_program("kinit", "krb5-user");
}

}  // namespace clusterd
