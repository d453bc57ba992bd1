// The verdicts on this node's addresses, routes and interfaces. See verdicts.hpp.
#include "clusterd/core/model/cause.hpp"
#include "clusterd/features/standby/duty/clients/acceptance.hpp"
#include "clusterd/features/standby/duty/clients/verdicts.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace clusterd::clients {
namespace {

constexpr std::size_t drops_of_flapping = 4;
constexpr Duration flapping_window = std::chrono::minutes(3), flapping_shown_for = std::chrono::seconds(45);
constexpr Duration address_patience = std::chrono::seconds(4);
constexpr std::string_view client_note = "client: ";

void judge_way(Verdicts& verdicts, std::string const& what, bool broken, std::string const& message, std::string const& next) {
    std::string const key = fmt::format("route of {}: {}", verdicts.node, what);
    if (!verdicts.notes.is_open(key, broken)) return;
    verdicts.found.push_back(
        {key, advised({.cause = Cause::client_route, .message = message, .hinders = verdicts.self}, or_accept(next, ""))});
}

// A gateway becomes the usual one when it is the first, or when both nodes use it. Returns the usual one if `way` has another.
std::string replaced_gateway(Verdicts& verdicts, Way const& way, std::string const& key) {
    Notes& notes = verdicts.notes;
    notes.set(fmt::format("gateway of {}: {}", verdicts.node, way.client), way.static_gateway);
    std::string const of_peer = notes.get(fmt::format("gateway of {}: {}", verdicts.peer, way.client));
    std::string usual = notes.get("usual " + key);
    if (!usual.empty() && !way.static_gateway.empty() && way.static_gateway != usual && of_peer == usual) return usual;
    notes.set("usual " + key, way.static_gateway);
    return {};
}

// What is wrong with the way, or nothing. Policy rules may give a node other routes as the owner, so each role has its own past.
std::string fault_of(Verdicts& verdicts, Way const& way) {
    std::string const key = fmt::format("way of {} as {}: {}", verdicts.node, way.as_owner ? "owner" : "standby", way.client);
    bool const was_routed_here = verdicts.notes.ever(key, way.kind == WayKind::gateway);
    bool const was_routed = verdicts.notes.ever("routed: " + way.client, way.kind == WayKind::gateway);
    if (way.kind == WayKind::gateway) {
        std::string const usual = replaced_gateway(verdicts, way, key);
        return usual.empty() ? ""
                             : fmt::format("the route '{}' has replaced the gateway {}, which {} still uses", way.route, usual,
                                           verdicts.peer);
    }
    if (way.kind == WayKind::missing) return was_routed_here ? "it has no route to them" : "";
    if (way.kind == WayKind::discarded)
        return was_routed ? "a blackhole, unreachable or prohibit route or rule discards the replies" : "";
    bool const is_diverted = way.kind == WayKind::direct ? was_routed : was_routed_here;
    return is_diverted ? fmt::format("the route '{}' diverts the replies from the usual gateway", way.route) : "";
}

void judge_remote_ways(Verdicts& verdicts, Routing const& routing) {
    std::set<std::string> faults;  // Each is reported for the first client that it affects.
    for (Way const& way : routing.ways) {
        if (way.kind == WayKind::missing && !routing.has_default &&
            !verdicts.notes.get(routing.v6 ? "default route: IPv6" : "default route: IPv4").empty())
            continue;
        std::string const fault = fault_of(verdicts, way);
        judge_way(verdicts, "to " + way.client, !fault.empty() && faults.insert(fault).second,
                  fmt::format("{} probably cannot answer {}: {}.", verdicts.node, clients_like(way.client), fault),
                  fmt::format("Compare '{0} rule' and '{0} route show table all' on both nodes, and correct them on {1}.",
                              routing.v6 ? "ip -6" : "ip", verdicts.node));
    }
}

void judge_routing(Verdicts& verdicts, Routing const& routing) {
    std::string const& node = verdicts.node;
    std::size_t const found_before = verdicts.found.size();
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
        judge_way(verdicts, "neighbour " + gateway.address, !gateway.pinned_mac.empty(),
                  fmt::format("{} has a permanent ARP entry with {} for the gateway {}, which answers from another MAC address.",
                              node, gateway.pinned_mac, gateway.address),
                  fmt::format("See 'ip neighbour show {}' on {}, and delete or correct the entry.", gateway.address, node));
    }
    if (verdicts.found.size() == found_before && !verdicts.plan.manages_routes) judge_remote_ways(verdicts, routing);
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
    std::string message = fmt::format("{} does not have its link address {}. Its addresses are: {}.", verdicts.node,
                                      fmt::join(network.missing_links, " or "), fmt::join(present, ", "));
    for (InterfaceDrops const& link : network.drops)
        if (!link.former_name.empty())
            message += fmt::format(" The interface {} has been renamed to {}.", link.former_name, link.name);
    Advice const next = network.peer_connected
                            ? advice_from("Restore the address. If it was changed on purpose, correct the <link> with '{}'.",
                                          {ctl_step("edit", First::choice)})
                            : Advice(
                                  "Check the cable, and restore the address. If the addresses were changed on purpose, save "
                                  "'clusterctl show config' to a file and correct its "
                                  "<link> elements. Then stop clusterd, and run 'clusterctl renumber FILE' on both nodes.");
    verdicts.found.push_back({"link addresses", advised({Cause::link_address_missing, message}, next), address_patience, ""});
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
    for (std::string const& client : network.clients) verdicts.notes.set(std::string(client_note) + client, "yes");
    for (Obstacle const& obstacle : network.obstacles)
        judge_way(verdicts, obstacle.what, true,
                  fmt::format("On {}, {}, so its services may be unreachable.", verdicts.node, obstacle.what),
                  fmt::format("Run '{}' on {}.", obstacle.command, verdicts.node));
}

std::vector<std::string> remembered_clients(Notes const& notes) {
    std::vector<std::string> clients;
    for (Note const& note : notes.all())
        if (note.key.starts_with(client_note) && clients.size() < most_remote_clients)
            clients.push_back(note.key.substr(client_note.size()));
    return clients;
}

std::string clients_like(std::string const& client) {
    return client == any_client || client == any_client_v6 ? "clients in other networks" : "clients such as " + client;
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
