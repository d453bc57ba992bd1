#include "clusterd/programs/worker/finishing/relay.hpp"

#include "clusterd/adapters/gate/nft.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/net/routes.hpp"

#include <netinet/in.h>

#include <linux/netfilter.h>

#include <algorithm>

namespace clusterd::finishing {
namespace {

// The elements time out so that a clusterd that was killed leaves nothing in effect.
constexpr Duration elements_outlast_limit_by = std::chrono::seconds(30);

// Sockets keep working through this route when their address has been removed. Its metric differs from that of the kernel's route.
net::Route local_route_to(IpAddress const& address) {
    net::Route route;
    route.to = {address, address.v6 ? 128 : 32};
    route.link = 1;  // lo
    route.metric = 7780;
    route.table = 255;  // local
    route.kind = net::RouteKind::local;
    return route;
}

// Each part of a key is padded to four bytes.
std::vector<std::uint8_t> key_of(connections::Connection const& connection) {
    std::size_t offset = connection.client.v6 ? 16 : 4;
    std::vector<std::uint8_t> key(offset + 8);
    std::copy_n(connection.client.bytes.begin(), offset, key.begin());
    for (std::uint16_t const port : {connection.client_port, connection.server_port}) {
        key[offset] = static_cast<std::uint8_t>(port >> 8U);
        key[offset + 1] = static_cast<std::uint8_t>(port);
        offset += 4;
    }
    return key;
}

Result<Done> result_of_set_change(int error) {
    if (error != 0) return Error{"cannot update an nftables set: " + errno_text(error)};
    return Done{};
}

void remove_local_route(IpAddress const& address) {
    (void)net::remove_route(local_route_to(address));
}

}  // namespace

Relay::~Relay() {
    for (IpAddress const& address : routed_) remove_local_route(address);
}

Result<Done> Relay::configure(std::vector<gate::RelayPath> paths) {
    paths_ = std::move(paths);
    installed_rules_.reset();
    return install();
}

std::array<int, 3> Relay::count_rules() {
    return {nftables_->rules(NFPROTO_NETDEV, table_), nftables_->rules(NFPROTO_INET, table_),
            nftables_->rules(NFPROTO_ARP, table_)};
}

Result<Done> Relay::install() {
    if (auto opened = nftables_ ? Result<Done>(Done{}) : nftables_.emplace().open(false); !opened) {
        nftables_.reset();
        return opened;
    }
    auto const present = count_rules();
    if (installed_rules_ == present || (paths_.empty() && std::ranges::max(present) < 0)) return Done{};
    if (auto opened = syns_.open(gate::held_syns_log_group); !opened) return opened;
    bool const in_use = std::ranges::any_of(moves_, [](auto const& entry) { return entry.second.is_active(); });
    std::string ruleset = in_use ? "" : gate::removal(table_, {"netdev", "inet", "arp"});
    if (!paths_.empty()) ruleset += gate::relay_ruleset(table_, paths_);
    gate::NftRun run;
    if (auto started = run.start("nft", ruleset); !started) return started;
    run.wait(std::chrono::seconds(30));
    auto done = run.finish();
    if (done) installed_rules_ = count_rules();
    return done;
}

Result<Done> Relay::prepare(IpAddress const& address, Duration limit) {
    auto const path = std::ranges::find(paths_, address, &gate::RelayPath::address);
    if (path == paths_.end()) return Error{"both nodes need an address of their own in the subnet of " + format_address(address)};
    if (auto installed = install(); !installed) return installed;
    moves_[address].path = *path;
    moves_[address].limit = limit;
    return Done{};
}

Result<Done> Relay::set(IpAddress const& address, bool Move::* state, bool value) {
    auto const found = moves_.find(address);
    if (found == moves_.end()) return Done{};
    Move& move = found->second;
    if (!std::exchange(move.*state, value) && !value) return Done{};
    std::vector<gate::ElementChange> changes;
    auto const change = [&](std::uint8_t family, std::string const& name, bool present) {
        auto const timeout = static_cast<std::uint64_t>(to_ms(move.limit + elements_outlast_limit_by));
        changes.push_back({family, name + (address.v6 ? "6" : "4"), {address.v6, address.bytes}, present, timeout});
    };
    change(NFPROTO_NETDEV, "moving", move.is_active());
    change(NFPROTO_NETDEV, "holding", move.holding);
    change(NFPROTO_NETDEV, "leaving", move.leaving);
    change(NFPROTO_INET, "leaving", move.leaving);
    if (!address.v6) change(NFPROTO_ARP, "leaving", move.leaving);
    return result_of_set_change(nftables_->change(table_, changes));
}

Result<Done> Relay::fill(std::string const& name, std::set<connections::Connection> const& list) {
    std::vector<std::vector<std::uint8_t>> keys(list.size());
    std::ranges::transform(list, keys.begin(), key_of);
    int const error = nftables_->flush(NFPROTO_NETDEV, table_, name);
    return result_of_set_change(error != 0 ? error : nftables_->add_keys(NFPROTO_NETDEV, table_, name, keys));
}

// A client on the peer cannot finish, because its packets stay on the peer once that has the address.
Result<connections::OpenSockets> Relay::scan(Addresses const& addresses) const {
    Addresses of_peer;
    for (gate::RelayPath const& path : paths_) of_peer.insert(path.peer.address);
    return connections::list_open_sockets(addresses, of_peer);
}

Result<connections::OpenSockets> Relay::leave(Addresses const& addresses, Duration limit) {
    for (IpAddress const& address : addresses) {
        if (auto const prepared = prepare(address, limit); !prepared) return prepared.failure();
        remove_local_route(address);
        if (auto const added = net::add_route(local_route_to(address)); !added) return added.failure();
        routed_.insert(address);
    }
    for (IpAddress const& address : addresses)
        if (auto const held = set(address, &Move::holding, true); !held) return held.failure();
    // One scan can miss a SYN that has just passed the rules, or a socket whose neighbour in the kernel's table closes meanwhile.
    auto first = scan(addresses);
    auto open = first ? scan(addresses) : first;
    if (!open) return open;
    for (IpAddress const& address : addresses) {
        auto& list = open->lists[address];
        list.merge(first->lists[address]);
        while (list.size() > connections::most_connections) list.erase(list.begin());
        if (auto const filled = fill(gate::own_connections_set(address), list); !filled) return filled.failure();
        if (auto const left = set(address, &Move::leaving, true); !left) return left.failure();
    }
    return open;
}

void Relay::release_syns(IpAddress const& address) {
    auto const found = moves_.find(address);
    if (found == moves_.end() || !found->second.leaving) return;
    (void)set(address, &Move::holding, false);
    syns_.send(address, found->second.path.link, found->second.path.peer.mac);
}

Result<std::size_t> Relay::count_open(Addresses const& addresses) {
    if (!nftables_ || std::ranges::min(count_rules()) <= 0)
        return Error{"another program has removed the nftables table " + table_};
    auto const open = scan(addresses);
    if (!open) return open.failure();
    return open->in_use;
}

void Relay::accept_again(IpAddress const& address) {
    (void)set(address, &Move::leaving, false);
    (void)set(address, &Move::holding, false);
    syns_.discard(address);
}

// The resets need the route, and the rules must not admit new connections while the route exists.
std::size_t Relay::end_leaving(Addresses const& addresses) {
    std::size_t reset = 0;
    for (IpAddress const& address : addresses) {
        if (routed_.erase(address) == 0) continue;
        if (auto const here = net::find_address(address); here && here->empty()) {
            if (auto const open = scan({address})) reset += open->in_use;
            connections::abort_connections(address);
        }
        remove_local_route(address);
        accept_again(address);
        (void)fill(gate::own_connections_set(address), {});
    }
    return reset;
}

Result<Done> Relay::pass_on(connections::ConnectionsByAddress const& lists, Duration limit) {
    for (auto const& [address, list] : lists) {
        if (auto prepared = prepare(address, limit); !prepared) return prepared;
        if (auto filled = fill(gate::peer_connections_set(address), list); !filled) return filled;
        if (auto begun = set(address, &Move::passing_on, true); !begun) return begun;
    }
    return Done{};
}

void Relay::end_passing_on(IpAddress const& address) {
    if (!moves_.contains(address)) return;
    (void)set(address, &Move::passing_on, false);
    (void)fill(gate::peer_connections_set(address), {});
}

}  // namespace clusterd::finishing
