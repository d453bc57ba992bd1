// Finds programs on the standby that listen on a port which the resource will need. The ports are those of `ready` and of the
// health checks that are aimed at the resource itself.
#include "clusterd/core/model/warm.hpp"
#include "clusterd/platform/net/sockets.hpp"
#include "config/attributes.hpp"
#include "config/text/values.hpp"
#include "config/types.hpp"
#include "resources/common/readiness_parts.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace clusterd {
namespace {

// For each port, whether a listener on the loopback address is in the way too.
using NeededPorts = std::map<unsigned long, bool>;

void add_checked_port(HealthSpec const& check, InspectionRequest const& request, NeededPorts& ports) {
    Attributes const attributes(check.attributes);
    std::string host = attributes.text("address", attributes.text("server"));
    auto port = static_cast<unsigned long>(attributes.number("port", 0));
    if (auto const url = parse_url(attributes.text("url"))) {
        host = url->host;
        port = url->port;
    }
    auto const has_host = [&host](std::vector<std::string> const& list) {
        return std::find(list.begin(), list.end(), host) != list.end();
    };
    bool const is_loopback = host == "localhost" || host == "127.0.0.1" || host == "::1";
    if (port != 0 && (is_loopback || has_host(request.addresses) || has_host(request.dns_names))) ports[port] |= is_loopback;
}

void report_listeners(NeededPorts& ports, Inspection& found) {
    for (net::SocketEntry const& listener : net::listening_sockets()) {
        auto const needed = ports.find(static_cast<unsigned long>(listener.port));
        if (needed == ports.end()) continue;
        std::string const address = format_address(listener.address);
        bool const is_loopback = address == "127.0.0.1" || address == "::1";
        if (!listener.has_wildcard_address() && !(is_loopback && needed->second)) continue;
        found.lacks.push_back({.message = fmt::format("another program is listening on port {} on this node", needed->first),
                               .next = fmt::format("ss -ltnp sport = :{}", needed->first)});
        ports.erase(needed);
    }
}

}  // namespace

void inspect_ports(ResourceSpec const& resource, InspectionRequest const& request, Inspection& found) {
    if (is_clone(resource)) return;  // It listens on the standby itself, and a failed start there is reported as such.
    NeededPorts ports;
    if (auto const ready = parse_ready(Attributes(resource.attributes).text("ready")); ready && ready->port != 0)
        ports[ready->port] = true;
    // A script or an agent may only reconfigure a server that runs on both nodes.
    bool const is_server = descriptor_of(resource).is_server;
    for (HealthSpec const& check : resource.health)
        if (is_server || check.type == "tcp") add_checked_port(check, request, ports);
    if (!ports.empty()) report_listeners(ports, found);
}

}  // namespace clusterd
