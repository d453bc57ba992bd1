#include "clusterd/features/tunnel/model/tunnel_rules.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace clusterd::tunnel {

using procedures::TunnelLink;
using procedures::TunnelOrder;

bool is_v6(TunnelLink const& link) {
    return link.peer.contains(':');
}

// A response needs its source address in the rule, because a program on the peer may be a client of a floating address.
std::set<std::string> rule_selectors(TunnelOrder const& order, bool v6) {
    procedures::TunnelPorts ports = order.routed;
    ports.push_back(tunnel_port);
    std::set<std::string> selectors;
    for (std::uint16_t const port : ports) {
        for (TunnelLink const& to : order.links) {
            if (is_v6(to) != v6) continue;
            selectors.insert(fmt::format("to {} ipproto 6 dport {}", to.peer, port));
            for (TunnelLink const& from : order.links)
                if (is_v6(from) == v6) selectors.insert(fmt::format("from {} to {} ipproto 6 sport {}", from.own, to.peer, port));
        }
    }
    return selectors;
}

std::string route_over(TunnelLink const& link, bool has_own_address) {
    if (link.is_private && !link.is_silent) return "throw " + link.peer;
    return fmt::format("{} dev {}{}", link.peer, tunnel_interface, has_own_address ? " src " + link.own : "");
}

std::string guard_chains(TunnelOrder const& order) {
    std::string input, output;
    for (TunnelLink const& own : order.links) {
        char const* const ip = is_v6(own) ? "ip6" : "ip";
        std::set<std::string> peers;
        for (TunnelLink const& peer : order.links) {
            if (is_v6(peer) != is_v6(own)) continue;
            peers.insert(peer.peer);
            if (own.is_private || peer.is_private || order.guarded.empty()) continue;
            for (char const* const end : {"sport", "dport"}) {
                std::string const verdict = fmt::format("tcp {} {{ {} }} drop\n", end, fmt::join(order.guarded, ", "));
                input += fmt::format("iifname != \"{0}\" {1} saddr {2} {1} daddr {3} {4}", tunnel_interface, ip, peer.peer, own.own,
                                     verdict);
                output += fmt::format("oifname != \"{0}\" {1} saddr {2} {1} daddr {3} {4}", tunnel_interface, ip, own.own,
                                      peer.peer, verdict);
            }
        }
        if (!order.only_for_nodes.empty())
            input += fmt::format("iifname != \"lo\" {0} saddr != {{ {1} }} {0} daddr {2} tcp dport {{ {3} }} drop\n", ip,
                                 fmt::join(peers, ", "), own.own, fmt::join(order.only_for_nodes, ", "));
    }
    return fmt::format(
        "chain input {{ type filter hook input priority -300; policy accept;\n{}}}\n"
        "chain output {{ type filter hook output priority -300; policy accept;\n{}}}\n",
        input, output);
}

}  // namespace clusterd::tunnel
