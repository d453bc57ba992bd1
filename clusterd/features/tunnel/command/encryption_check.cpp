#include "clusterd/features/tunnel/command/encryption_check.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/tunnel/model/replication_flows.hpp"

#include <fmt/format.h>

namespace clusterd::tool {

std::string lack_of_tunnel(procedures::MachinePair const& pair, procedures::Machine& machine, tunnel::ReplicationFlow const& flow) {
    procedures::TunnelReport report;
    if (auto const failure = pair.attempt([&] { report = machine.perform(procedures::InspectTunnel{}); }))
        return fmt::format("its clusterd is older, or does not respond ({})", trim_end(failure->message, ". \n"));
    if (tunnel::suits(report.device, flow)) return {};
    return report.error.empty() ? "its kernel has no WireGuard, and a mirror cannot use wireguard-go" : report.error;
}

void require_encryption(procedures::MachinePair const& pair, Spec const& spec, tunnel::ReplicationFlow const& flow) {
    auto const links = tunnel::tunnel_links(spec, NodeIndex::a);
    if (flow.link >= links.size() || links[flow.link].is_private) return;
    for (auto const& node : pair.nodes)
        if (std::string const lack = lack_of_tunnel(pair, *node, flow); !lack.empty())
            throw procedures::Stop{
                procedures::exit_refused,
                fmt::format("the {0} would cross the network in clear text, because {1} has no encrypted tunnel: {2}. Make "
                            "'modprobe wireguard' work there. Or, if nobody else can reach the cable between {3} and {4}, declare "
                            "it private: give setup '--private-link {3}', or give its two <link>s private=\"yes\" with "
                            "'clusterctl edit'. Then repeat this command",
                            flow.is_mirror ? "mirror's data" : "database's rows", node->name, lack, links[flow.link].own,
                            links[flow.link].peer)};
}

}  // namespace clusterd::tool
