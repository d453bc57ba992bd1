// One service in the kernel's IPVS table, read and changed over generic netlink. Any thread may call.
#pragma once

#include "config/resource_types/virtual_servers.hpp"

#include <map>
#include <optional>
#include <string>

namespace clusterd::ipvs {

// The kernel identifies a service by its IP version and firewall mark, or by its protocol, address and port.
struct ServiceId {
    ServerEndpoint endpoint;
    std::uint16_t protocol = 0;  // IPPROTO_TCP, IPPROTO_UDP or IPPROTO_SCTP
    std::uint32_t fwmark = 0;
};

struct ServiceSettings {
    std::string scheduler;
    std::uint32_t persistence_seconds = 0;
    bool operator==(ServiceSettings const&) const = default;
};

// The kernel's numbers.
enum class Method : std::uint8_t { nat = 0, tunnel = 2, direct_routing = 3 };

struct Destination {
    Method method = Method::nat;
    std::uint32_t weight = 0;
    bool operator==(Destination const&) const = default;
};
using Destinations = std::map<ServerEndpoint, Destination>;

struct Service {
    ServiceSettings settings;
    Destinations destinations;
    bool operator==(Service const&) const = default;
};

// False if the module ip_vs is not loaded.
Result<bool> is_available();
// Empty if the table has no such service, or if the module is not loaded.
Result<std::optional<Service>> find_service(ServiceId const& id);
// Changes only what differs between `present` and `wanted`, so established connections are not affected.
Result<Done> update_service(ServiceId const& id, std::optional<Service> const& present, Service const& wanted);
// A service that does not exist counts as removed.
Result<Done> remove_service(ServiceId const& id);

}  // namespace clusterd::ipvs
