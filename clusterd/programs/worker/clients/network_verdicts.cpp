// The verdicts on this node's addresses, routes and interfaces. See verdicts.hpp.
#include "clusterd/core/model/cause.hpp"
#include "clusterd/programs/worker/clients/verdicts.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace clusterd::clients {
namespace {

constexpr std::size_t drops_of_flapping = 4;
constexpr Duration flapping_window = std::chrono::minutes(3), flapping_shown_for = std::chrono::seconds(45);
constexpr Duration address_patience = std::chrono::seconds(4);

void judge_way(Verdicts& verdicts, std::string const& what, bool broken, std::string const& message, std::string const& next) {
    std::string const key = fmt::format("route of {}: {}", verdicts.node, what);
    if (!verdicts.notes.is_open(key, broken)) return;
    verdicts.found.push_back({key,
                              {.cause = Cause::client_route,
                               .message = message,
                               .next = next + " If this is intended: clusterctl clients accept",
                               .hinders = verdicts.self}});
}

void judge_routing(Verdicts& verdicts, Routing const& routing) {
    std::string const& node = verdicts.node;
    std::string const family = routing.v6 ? "IPv6" : "IPv4";
    std::string const command = routing.v6 ? "ip -6 route" : "ip route";
    std::string const restore = fmt::format("Compare '{}' on both nodes, and restore the route on {}.", command, node);
    if (!verdicts.plan.manages_default_route && verdicts.notes.ever("default route: " + family, routing.default_leads_to_clients))
        judge_way(verdicts, "default " + family, !routing.has_default,
                  fmt::format("{} has no {} default route, so it cannot answer clients in other networks.", node, family), restore);
    for (std::string const& subnet : routing.unrouted)
        judge_way(verdicts, subnet, true, fmt::format("{} has no route to the clients in the subnet of {}.", node, subnet),
                  restore);
    for (std::string const& prefix : routing.discarded)
        judge_way(
            verdicts, prefix, true, fmt::format("A route on {} discards the packets for {}, in the clients' subnet.", node, prefix),
            fmt::format("See '{} show {}' on {}, and remove the blackhole, unreachable or prohibit route.", command, prefix, node));
    for (Gateway const& gateway : routing.gateways) {
        // Some routers ignore probes.
        bool const should_answer = verdicts.notes.ever("answers probes: " + gateway.address, gateway.answers_probe);
        judge_way(verdicts, "gateway " + gateway.address, gateway.unresolved || (should_answer && !gateway.answers_probe),
                  fmt::format("The gateway {} does not respond to {}, which therefore cannot answer the clients behind it.",
                              gateway.address, node),
                  fmt::format("Check the gateway's address in '{}' on {}, and the router itself.", command, node));
    }
    std::string const& group = verdicts.plan.forwarding_group;
    if (!group.empty() && verdicts.notes.ever(fmt::format("forwarding on {}: {}", node, family), routing.forwards))
        judge_way(verdicts, "forwarding " + family, !routing.forwards,
                  fmt::format("{} forwarding has been switched off on {}, and group {} may need it for its clients.", family, node,
                              group),
                  fmt::format("Run 'sysctl {}=1' on {}, and add the setting to /etc/sysctl.d.",
                              routing.v6 ? "net.ipv6.conf.all.forwarding" : "net.ipv4.ip_forward", node));
}

void judge_link_addresses(Verdicts& verdicts, Network const& network) {
    if (network.missing_links.empty()) return;
    std::vector<std::string> present = network.own_addresses;
    present.resize(std::min<std::size_t>(present.size(), 6));
    if (present.empty()) present.emplace_back("none");
    std::string const message = fmt::format("{} does not have its link address {}. Its addresses are: {}.", verdicts.node,
                                            fmt::join(network.missing_links, " or "), fmt::join(present, ", "));
    std::string const next = network.peer_connected
                                 ? "Restore the address. If it was changed on purpose, correct the <link> with 'clusterctl edit'."
                                 : "Check the cable, and restore the address. If the addresses were changed on purpose, save "
                                   "'clusterctl show config' to a file and correct its "
                                   "<link> elements. Then stop clusterd, and run 'clusterctl renumber FILE' on both nodes.";
    verdicts.found.push_back({"link addresses", {Cause::link_address_missing, message, next}, address_patience, ""});
}

}  // namespace

void judge_network(Verdicts& verdicts, Network const& network) {
    judge_link_addresses(verdicts, network);
    for (Stranger const& stranger : network.strangers) {
        std::string const key = fmt::format("conflict: {} {}", stranger.address, stranger.mac);
        std::string const message =
            fmt::format("The host with the MAC address {} also uses {}, which is the own address of {} (seen on {}).", stranger.mac,
                        stranger.address, stranger.of_peer ? verdicts.peer : verdicts.node, stranger.interface);
        if (verdicts.notes.is_open(key, true))
            verdicts.found.push_back({key, {Cause::node_address_conflict, message}, address_patience});
    }
    if (!verdicts.plan.tests_routes) return;
    for (Routing const& routing : network.routing) judge_routing(verdicts, routing);
}

void FlapCounter::judge(Verdicts& verdicts, std::vector<InterfaceDrops> const& counters, Incarnation peer, Instant now) {
    if (peer != 0 && std::exchange(peer_, peer) != peer) interfaces_.clear();
    for (InterfaceDrops const& counter : counters) {
        History& history = interfaces_.try_emplace(counter.name, History{counter.count}).first->second;
        auto const added = std::clamp<std::int64_t>(counter.count - std::exchange(history.counter, counter.count), 0, 1000);
        history.drops.insert(history.drops.end(), static_cast<std::size_t>(added), now);
    }
    for (auto& [name, history] : interfaces_) {
        while (!history.drops.empty() && now - history.drops.front() > flapping_window) history.drops.pop_front();
        if (history.drops.size() < drops_of_flapping) continue;
        if (peer != 0) history.flapping_until = history.drops.back() + flapping_shown_for;
        if (now >= history.flapping_until) continue;
        std::string const message =
            fmt::format("The link on {} of {} is flapping: it has lost its carrier {} times within three minutes.", name,
                        verdicts.node, history.drops.size());
        verdicts.found.push_back({"flapping " + name, {Cause::link_flapping, message}, Duration{0}, ""});
    }
}

}  // namespace clusterd::clients
