// See server_pool.hpp.
#include "resources/balancer/server_pool.hpp"

#include "config/attributes.hpp"

#include <fmt/format.h>

#include <netinet/in.h>
#include <algorithm>
#include <utility>

namespace clusterd {

ServerPool::ServerPool(ResourceSpec const& resource) {
    Attributes const attributes(resource.attributes);
    for (auto const& [endpoint, own] : real_servers_of(resource)) {
        Attributes const given(own);
        servers_.push_back({.endpoint = endpoint,
                            .weight = static_cast<std::uint32_t>(given.number("weight", 1)),
                            .drains = given.text("on-failure") == "drain",
                            .check = real_server_check(endpoint, own)});
        id_.endpoint.address.v6 = endpoint.address.v6;  // A service with a firewall mark has no address of its own.
    }
    if (auto const address = parse_address(attributes.text("address"))) id_.endpoint.address = *address;
    if (auto const fwmark = parse_integer(attributes.text("fwmark"))) id_.fwmark = static_cast<std::uint32_t>(*fwmark);
    id_.endpoint.port = static_cast<std::uint16_t>(attributes.number("port", 0));
    id_.protocol = IPPROTO_TCP;
    if (attributes.text("protocol") == "udp") id_.protocol = IPPROTO_UDP;
    if (attributes.text("protocol") == "sctp") id_.protocol = IPPROTO_SCTP;
    auto const persistence = attributes.duration("persistence", Duration{0}) / std::chrono::seconds(1);
    settings_ = {attributes.text("scheduler", "wlc"), static_cast<std::uint32_t>(persistence)};
    if (attributes.text("method") == "dr") method_ = ipvs::Method::direct_routing;
    if (attributes.text("method") == "tun") method_ = ipvs::Method::tunnel;
    if (auto const sorry = parse_server_endpoint(attributes.text("sorry-server"))) sorry_server_ = *sorry;
}

void ServerPool::adopt(ipvs::Service const& present) {
    for (Server& server : servers_) {
        if (!server.check) continue;
        auto const found = present.destinations.find(server.endpoint);
        server.up = found != present.destinations.end() && (found->second.weight != 0 || !server.drains || server.weight == 0);
        server.has_passed = server.up;
        server.cause = "not checked yet";
    }
}

bool ServerPool::record(std::size_t index, CheckOutcome const& outcome) {
    Server& server = servers_[index];
    if (outcome.result == Health::ok || outcome.result == Health::degraded) {
        server.has_passed = true;
        server.failures_in_row = 0;
        return !std::exchange(server.up, true);
    }
    int const limit = server.check ? server.check->failures : 1;
    server.failures_in_row = std::min(server.failures_in_row + 1, limit);
    bool const is_first_failure = server.failures_in_row == 1;
    // A cause that changed with each check would change the status all the time.
    if (server.up || is_first_failure) server.cause = outcome.message;
    if (server.has_passed && server.failures_in_row < limit) return false;
    return std::exchange(server.up, false);
}

bool ServerPool::needs_sorry_server() const {
    return sorry_server_ && std::ranges::none_of(servers_, [](Server const& server) { return server.up && server.weight != 0; });
}

ipvs::Service ServerPool::wanted() const {
    ipvs::Service service{settings_, {}};
    for (Server const& server : servers_)
        if (server.up || server.drains) service.destinations[server.endpoint] = {method_, server.up ? server.weight : 0};
    if (sorry_server_ && needs_sorry_server()) service.destinations[*sorry_server_] = {method_, 1};
    return service;
}

std::string ServerPool::summary() const {
    constexpr std::size_t most_causes = 3;
    constexpr std::size_t longest_cause = 200;
    std::vector<std::string> down;
    for (Server const& server : servers_) {
        if (server.up) continue;
        std::string text = format_server_endpoint(server.endpoint);
        bool const shows_cause = down.size() < most_causes && !server.cause.empty() && server.cause.size() <= longest_cause;
        down.push_back(shows_cause ? fmt::format("{} ({})", text, server.cause) : text);
    }
    if (down.empty()) return {};
    std::string const sorry = sorry_server_ && needs_sorry_server()
                                  ? ". The sorry server " + format_server_endpoint(*sorry_server_) + " gets the new connections"
                                  : "";
    return fmt::format("{} of {} real servers {} down: {}{}", down.size(), servers_.size(), down.size() == 1 ? "is" : "are",
                       fmt::join(down, ", "), sorry);
}

}  // namespace clusterd
