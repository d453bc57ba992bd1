// See arp.hpp.
#include "agents/arp.hpp"

#include "clusterd/platform/net/neighbours.hpp"
#include "config/attributes.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <fmt/format.h>

namespace clusterd {
namespace {

class Arp final : public Agent {
public:
    explicit Arp(HealthSpec const& health) {
        Attributes const attributes(health.attributes);
        address_ = attributes.text("address");
        interface_ = attributes.text("interface");
    }

    CheckOutcome check(Instant deadline) override {
        auto const address = parse_address(address_);
        if (!address) return {Health::unknown, address_ + ": not a valid IP address"};
        auto const link = net::find_link(interface_);
        if (!link) return {Health::unknown, fmt::format("{}: {}", interface_, link.error())};
        if (!*link) return {Health::unknown, fmt::format("interface {} does not exist on this node", interface_)};
        if (!(*link)->up || !(*link)->carrier)
            return {Health::failed, fmt::format("{}: interface {} {}", address_, interface_, (*link)->up ? "has no carrier" : "is down")};
        if (!(*link)->resolves) return {Health::unknown, fmt::format("interface {} does not use ARP or neighbour discovery, so the check cannot run", interface_)};
        auto const holder = net::who_else_has(*address, **link, std::chrono::milliseconds(ms_left(deadline)));
        if (!holder) return {Health::unknown, fmt::format("{}: {}", address_, holder.error())};
        if (!*holder) return {Health::failed, fmt::format("{}: no host on {} responded to a request for this address", address_, interface_)};
        return {Health::ok, fmt::format("{}: responded from MAC address {}", address_, net::format_mac(**holder))};
    }

private:
    std::string address_, interface_;
};

}  // namespace

AgentPtr make_arp_agent(HealthSpec const& health, ResourceSpec const&, GuardClient&, GuardEvents&) {
    return std::make_unique<Arp>(health);
}

}  // namespace clusterd
