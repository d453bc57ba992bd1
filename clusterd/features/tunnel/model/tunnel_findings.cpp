#include "clusterd/features/tunnel/model/tunnel_findings.hpp"

#include "clusterd/core/model/cause.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tunnel {
namespace {

constexpr char or_declare_private[] = "If nobody else can reach the link's cable, you may set private=\"yes\" on its two <link>s.";

}  // namespace

Finding blocked_flow(ReplicationFlow const& flow, TunnelSight const& sight, bool is_encrypted) {
    return {.cause = Cause::tunnel_failing,
            .message = fmt::format("{} {}, because {} cannot reach TCP port {} of {} through the encrypted tunnel.", flow.resource,
                                   is_encrypted ? "cannot replicate" : "still replicates in clear text", sight.node, flow.port,
                                   sight.peer),
            .next = fmt::format("Allow UDP port {} between the nodes, and TCP port {} on their interface {}. {}", tunnel_port,
                                flow.port, tunnel_interface, or_declare_private)};
}

std::vector<Finding> tunnel_findings(TunnelState const& own, TunnelState const& peer, TunnelSight const& sight) {
    std::vector<Finding> findings;
    std::set<std::string> reported;  // Redis Cluster has two flows.
    for (ReplicationFlow const& flow : own.flows) {
        if (flow.link >= sight.links.size()) continue;
        if (auto const& link = sight.links[flow.link]; link.is_private && !link.is_silent) continue;
        if (!reported.insert(flow.resource + (std::ranges::contains(sight.blocked, flow.port) ? " blocked" : "")).second) continue;
        bool const is_encrypted = std::ranges::contains(own.encrypted, flow.port);
        if (is_encrypted && own.device == TunnelDevice::missing)
            findings.push_back(
                {.cause = Cause::tunnel_failing,
                 .message = fmt::format("{} cannot replicate, because {} has no encrypted tunnel: {}.", flow.resource, sight.node,
                                        own.lack),
                 .next = fmt::format("Check that 'modprobe wireguard' works on {}. {}", sight.node, or_declare_private)});
        else if (!is_encrypted && !flow.is_new && own.device >= TunnelDevice::missing && !suits(own.device, flow) &&
                 peer.device >= TunnelDevice::missing && !sight.links[flow.link].is_private)
            findings.push_back(
                {.cause = Cause::clear_text,
                 .message = fmt::format("{} replicates in clear text, because {} has no encrypted tunnel: {}.", flow.resource,
                                        sight.node, own.lack.empty() ? "its kernel has no WireGuard" : own.lack),
                 .next = fmt::format("Check that 'modprobe wireguard' works on {}. {}", sight.node, or_declare_private)});
        else if (std::ranges::contains(sight.blocked, flow.port))
            findings.push_back(blocked_flow(flow, sight, is_encrypted));
        else if (!is_encrypted && std::ranges::contains(own.returned, flow.port))
            findings.push_back({.cause = Cause::tunnel_failing,
                                .message = fmt::format("{} replicates in clear text again, because its second copy became outdated "
                                                       "when it tried the encrypted tunnel.",
                                                       flow.resource),
                                .next = fmt::format("Check that large UDP packets pass on port {} between the nodes. The next "
                                                    "attempt follows within an hour.",
                                                    tunnel_port)});
    }
    return findings;
}

}  // namespace clusterd::tunnel
