#include "clusterd/features/standby/job/clients/remote_clients.hpp"

#include "clusterd/features/standby/job/clients/kernel_tables.hpp"
#include "clusterd/features/standby/job/clients/mentions.hpp"
#include "config/text/interfaces.hpp"
#include "config/text/private_address.hpp"

#include <algorithm>
#include <cerrno>
#include <set>

namespace clusterd::clients {
namespace {

// This node's end of the clients' connections, in one address family.
struct ServingEnd {
    std::set<IpAddress> floating = {};  // Those that this node has now.
    std::set<int> links = {};
    IpAddress source = {};
};

ServingEnd serving_end(Network const& network, OwnAddresses const& own, bool v6) {
    ServingEnd end;
    for (std::string const& address : network.floating) {
        auto const beside = own.beside(address);
        if (!beside || beside->address.v6 != v6) continue;
        auto const held = own.find(address);
        if (end.links.empty()) end.source = held ? held->address : beside->address;
        end.links.insert(beside->link);
        if (!held) continue;
        end.links.insert(held->link);
        end.floating.insert(held->address);
    }
    return end;
}

std::optional<Way> way_to(IpAddress const& client, ServingEnd const& end) {
    ChosenRoute const route = chosen_route(end.source, client);
    Way way{.client = format_address(client), .as_owner = end.floating.contains(end.source)};
    if (route.error == ENETUNREACH) return way;
    way.kind = WayKind::discarded;
    if (route.error == EINVAL || route.error == EHOSTUNREACH || route.error == EACCES) return way;
    if (route.link == 0) return std::nullopt;
    way.kind = WayKind::direct;
    way.route = route.to.length == 0 ? "default" : format_address(route.to.address) + "/" + std::to_string(route.to.length);
    if (route.gateway) {
        way.kind = end.links.contains(route.link) ? WayKind::gateway : WayKind::elsewhere;
        way.route += " via " + format_address(*route.gateway);
        if (route.is_static) way.static_gateway = format_address(*route.gateway);
    }
    way.route += " dev " + net::link_name(route.link);
    if (route.table != 0) way.route += " table " + std::to_string(route.table);
    return way;
}

// Banning a public address is routine, so those clients are not told apart.
void learn_clients(Network& network, ServingEnd const& end, IpAddress const& anyone) {
    std::vector<IpAddress> tried;
    for (std::string const& known : network.clients)
        if (auto const address = parse_address(known)) tried.push_back(*address);
    each_past_connection([&](IpAddress const& local, IpAddress const& remote) {
        if (!end.floating.contains(local) || network.clients.size() >= most_remote_clients ||
            tried.size() > 4 * most_remote_clients)
            return;
        int const length = remote.v6 ? 64 : 24;
        IpAddress const& client = is_private_address(remote) ? remote : anyone;
        auto const covers = [&](IpAddress const& other) { return other == client || in_subnet(remote, {other, length}); };
        if (std::ranges::any_of(tried, covers)) return;
        auto const way = way_to(remote, end);
        bool const is_remote = way && way->kind == WayKind::gateway;
        tried.push_back(is_remote ? client : remote);
        if (is_remote) network.clients.push_back(format_address(client));
    });
}

}  // namespace

void examine_remote_clients(Network& network, OwnAddresses const& own) {
    for (Routing& routing : network.routing) {
        ServingEnd const end = serving_end(network, own, routing.v6);
        IpAddress const anyone = *parse_address(routing.v6 ? any_client_v6 : any_client);
        if (!end.floating.empty() && network.clients.size() < most_remote_clients) learn_clients(network, end, anyone);
        std::vector<IpAddress> clients;
        for (std::string const& known : network.clients)
            if (auto const address = parse_address(known); address && address->v6 == routing.v6) clients.push_back(*address);
        if (clients.empty()) clients.push_back(anyone);
        for (IpAddress const& client : clients)
            if (auto const way = way_to(client, end)) routing.ways.push_back(*way);
    }
}

}  // namespace clusterd::clients
