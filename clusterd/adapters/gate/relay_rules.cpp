// See relay_rules.hpp.
#include "clusterd/adapters/gate/relay_rules.hpp"

#include "clusterd/core/model/text.hpp"

#include <fmt/format.h>

#include <set>

namespace clusterd::gate {
namespace {

std::string relay_name_of(IpAddress const& address) {
    return hex_text(std::span(address.bytes).first(address.v6 ? 16 : 4));
}

// The inet rules cover the interfaces that have no ingress chain.
std::string relay_rules_of_family(std::string const& table, bool v6) {
    constexpr auto rules = R"(add set netdev {0} moving{1} {{ type ipv{1}_addr; flags timeout; }}
add set netdev {0} holding{1} {{ type ipv{1}_addr; flags timeout; }}
add set netdev {0} leaving{1} {{ type ipv{1}_addr; flags timeout; }}
add set inet {0} leaving{1} {{ type ipv{1}_addr; flags timeout; }}
add rule inet {0} input {2} daddr @leaving{1} iifname != "lo" goto nothing_new
add rule inet {0} output {2} saddr @leaving{1} oifname != "lo" goto nothing_new
)";
    return fmt::format(rules, table, v6 ? 6 : 4, v6 ? "ip6" : "ip");
}

// A SYN removes its connection from both sets, because the client has reused the port. Both nodes need the ICMP errors of path MTU
// discovery. A packet from the peer is never sent back, so no packet can circle.
std::string relay_rules_of_address(std::string const& table, RelayPath const& path) {
    constexpr auto rules =
        R"(add set netdev {table} {own} {{ type ipv{v}_addr . inet_service . inet_service; flags dynamic; size 65535; }}
add set netdev {table} {peers} {{ type ipv{v}_addr . inet_service . inet_service; flags dynamic; size 65535; }}
add chain netdev {table} {chain}
add rule netdev {table} {chain} {syn} delete @{own} {{ {key} }} delete @{peers} {{ {key} }}
add rule netdev {table} {chain} {syn} {ip} daddr @holding{v} {hold}
add rule netdev {table} {chain} {too_big} ether saddr != {peer} {readdress} dup to {link}
add rule netdev {table} {chain} {too_big} accept
add rule netdev {table} {chain} ether saddr != {peer} {key} @{peers} {readdress} fwd to {link}
add rule netdev {table} {chain} {ip} daddr != @leaving{v} accept
add rule netdev {table} {chain} {key} @{own} accept
add rule netdev {table} {chain} ether saddr != {peer} {readdress} fwd to {link}
add rule netdev {table} {chain} {syn} {hold}
add rule netdev {table} {chain} drop
add rule netdev {table} moving{link} {ip} daddr {address} goto {chain}
)";
    using fmt::arg;
    bool const v6 = path.address.v6;
    std::string const ip = v6 ? "ip6" : "ip", peer = net::format_mac(path.peer.mac);
    return fmt::format(fmt::runtime(rules), arg("table", table), arg("v", v6 ? 6 : 4), arg("ip", ip), arg("link", path.link),
                       arg("address", format_address(path.address)), arg("chain", "to_" + relay_name_of(path.address)),
                       arg("own", own_connections_set(path.address)), arg("peers", peer_connections_set(path.address)),
                       arg("key", ip + " saddr . tcp sport . tcp dport"), arg("syn", "tcp flags & (syn | ack) == syn"),
                       arg("too_big", v6 ? "icmpv6 type packet-too-big" : "icmp type destination-unreachable"),
                       arg("hold", fmt::format("log group {} queue-threshold 1 drop", held_syns_log_group)), arg("peer", peer),
                       arg("readdress", "ether saddr set " + net::format_mac(path.own.mac) + " ether daddr set " + peer));
}

}  // namespace

std::string own_connections_set(IpAddress const& address) {
    return "own_" + relay_name_of(address);
}

std::string peer_connections_set(IpAddress const& address) {
    return "peer_" + relay_name_of(address);
}

std::string relay_ruleset(std::string const& table, std::vector<RelayPath> const& paths) {
    constexpr auto common = R"(add chain inet {0} input {{ type filter hook input priority -301; policy accept; }}
add chain inet {0} output {{ type filter hook output priority -301; policy accept; }}
add chain inet {0} nothing_new
add rule inet {0} nothing_new tcp flags & (syn | ack) != syn accept
add rule inet {0} nothing_new icmp type destination-unreachable accept
add rule inet {0} nothing_new icmpv6 type != echo-request accept
add rule inet {0} nothing_new drop
add set arp {0} leaving4 {{ type ipv4_addr; flags timeout; }}
add chain arp {0} output {{ type filter hook output priority -301; policy accept; }}
add rule arp {0} output arp saddr ip != @leaving4 accept
add rule arp {0} output arp operation reply drop
)";
    constexpr auto of_interface =
        R"(add chain netdev {0} ingress{1} {{ type filter hook ingress device "{2}" priority -299; policy accept; }}
add chain netdev {0} moving{1}
add rule netdev {0} ingress{1} ip daddr @moving4 meta pkttype host goto moving{1}
add rule netdev {0} ingress{1} ip6 daddr @moving6 meta pkttype host goto moving{1}
)";
    std::string out;
    for (char const* family : {"netdev", "inet", "arp"})
        out += fmt::format("add table {0} {1}\nflush table {0} {1}\n", family, table);
    out += fmt::format(common, table) + relay_rules_of_family(table, false) + relay_rules_of_family(table, true);
    std::set<int> links;
    for (RelayPath const& path : paths) {
        if (links.insert(path.link).second) out += fmt::format(of_interface, table, path.link, path.interface);
        out += relay_rules_of_address(table, path);
        // The kernel asks for a client's MAC address in the name of the floating address, which would draw the clients back.
        if (!path.address.v6)
            out += fmt::format("add rule arp {} output arp saddr ip {} arp saddr ip set {}\n", table, format_address(path.address),
                               format_address(path.own.address));
    }
    return out;
}

}  // namespace clusterd::gate
