// The <real-server> elements of a <virtual-server>, and how a ResourceSpec holds them.
//
// Each attribute of a real server is an attribute of the resource, with a name such as "real-server 10.0.1.21:80 weight". A change
// of such attributes does not restart the resource (clusterd/core/model/change.cpp).
#pragma once

#include "config/text/values.hpp"
#include "config/types.hpp"

#include <map>
#include <string>
#include <vector>

namespace clusterd {

// A message to an agent host has room for 1,024 attributes and 256 KiB.
inline constexpr std::size_t config_max_real_servers = 64, config_max_real_server_bytes = 128U << 10;

struct ServerEndpoint {
    IpAddress address;
    std::uint16_t port = 0;
    // NOLINTNEXTLINE(modernize-use-nullptr): clang-tidy 14 objects to a comparison with 0 that the compiler generates.
    auto operator<=>(ServerEndpoint const&) const = default;
};
// "10.0.1.21:80" or "[fd00::21]:80".
Result<ServerEndpoint> parse_server_endpoint(std::string_view text);
std::string format_server_endpoint(ServerEndpoint const& endpoint);

std::string real_server_attribute(ServerEndpoint const& server, std::string_view attribute);
// The attributes of each real server, with defaults, but without `address` and `port`.
using RealServers = std::map<ServerEndpoint, std::map<std::string, std::string>>;
RealServers real_servers_of(ResourceSpec const& resource);

// The health check that a real server's attributes describe. Empty for check="none".
std::optional<HealthSpec> real_server_check(ServerEndpoint const& server, std::map<std::string, std::string> const& attributes);

ElementInfo real_server_element();

}  // namespace clusterd
