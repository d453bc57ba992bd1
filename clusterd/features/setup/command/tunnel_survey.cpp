#include "clusterd/features/setup/command/tunnel_survey.hpp"

#include "clusterd/features/setup/command/replacement.hpp"
#include "clusterd/features/tunnel/command/encryption_check.hpp"
#include "clusterd/features/tunnel/model/replication_flows.hpp"
#include "config/text/interfaces.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

namespace clusterd::tool::setup {
namespace {

// WireGuard repeats a handshake that gets no answer every 5 s, and pauses for up to 10 s between two series of them.
constexpr Duration wait_for_survivor = std::chrono::seconds(18), wait_for_tunnel_echo = std::chrono::seconds(3);

// Neither the clients nor a router are in its subnet.
bool looks_like_direct_cable(Session const& session, PlannedLink const& link) {
    auto const router = parse_address(session.facts[0].router);
    IpPrefix const subnet{value_or_stop(parse_address(link.ends[0].address)), link.ends[0].prefix};
    return link.ends[0].interface != session.plan.interfaces[0] && !(router && in_subnet(*router, subnet)) &&
           in_subnet(value_or_stop(parse_address(link.ends[1].address)), subnet);
}

// A dry run has added no rule.
void report_closed_tunnel_port(Session& session, std::string const& path, bool is_fatal) {
    std::string const text = fmt::format(
        "UDP packets {} on port {} are lost, so the encrypted tunnel cannot use that link. Allow "
        "that port in all firewalls between the machines",
        path, tunnel_port);
    if (is_fatal && !session.answers.dry_run) throw Stop{exit_failed, text};
    session.plan.warnings.push_back(text + ".");
    if (session.replaces_node || session.command != "setup") session.warn(text + ".");
}

}  // namespace

void choose_private_links(Session& session) {
    Answers const& answers = session.answers;
    std::vector<PlannedLink>& links = session.plan.links;
    for (std::string const& text : answers.private_links) {
        auto const address = parse_address(text);
        auto const named = std::ranges::find_if(links, [&address](PlannedLink const& link) {
            return address && std::ranges::contains(link.ends, format_address(*address), &OwnAddress::address);
        });
        if (named == links.end())
            throw Stop{exit_usage, fmt::format("--private-link '{}' is no address of a working link, such as {}", text,
                                               links.front().ends[0].address)};
        named->is_private = true;
    }
    PlannedLink& first = links.front();
    bool const may_replicate = !answers.database.empty() || !answers.protect.empty();
    if (!may_replicate || !answers.private_links.empty() || !session.dialog.asks() || !looks_like_direct_cable(session, first))
        return;
    session.say(
        fmt::format("The data will be replicated between {} and {}. Its encryption costs processor time, and is needless on "
                    "a cable that nobody else can reach.",
                    first.ends[0].address, first.ends[1].address));
    first.is_private = session.dialog.ask_yes_or_no("Is that link such a private cable?", "no");
}

void test_tunnel_port(Session& session) {
    std::vector<PlannedLink> const& links = session.plan.links;
    for (PlannedLink const& link : links) {
        if (link.is_private) continue;
        for (std::size_t node = 0; node < 2; ++node) session.nodes[node]->perform(StartTunnelEcho{{link.ends[1 - node].address}});
        bool const works = std::ranges::all_of(
            session.nodes, [](auto const& node) { return node->perform(HearsTunnelEcho{wait_for_tunnel_echo}); });
        for (auto const& node : session.nodes) node->perform(StopEchoes{});
        if (!works)
            report_closed_tunnel_port(session, fmt::format("between {} and {}", link.ends[0].address, link.ends[1].address),
                                      &link == &links.front());
    }
}

// A pair whose survivor has no tunnel has replicated in clear text before.
void test_tunnel_of_replacement(Session& session, RunningCluster const& cluster) {
    auto const links = tunnel::tunnel_links(cluster.spec, cluster.status.self);
    tunnel::ReplicationFlows flows = tunnel::configured_flows(cluster.spec, {}, {});
    if (!session.replacement.mirror_disks.empty()) flows.push_back({.is_mirror = true});
    std::erase_if(flows, [&](tunnel::ReplicationFlow const& flow) {
        return flow.link >= links.size() || links[flow.link].is_private ||
               !lack_of_tunnel(session, *session.nodes[0], flow).empty();
    });
    for (tunnel::ReplicationFlow const& flow : flows) require_encryption(session, cluster.spec, flow);
    bool const has_tunnel = session.nodes[0]->perform(RunProgram{{"ip", "link", "show", "dev", tunnel_interface}}).code == 0;
    if (flows.empty() || !has_tunnel) return;
    session.nodes[1]->perform(
        StartTunnelEcho{links | std::views::transform(&procedures::TunnelLink::own) | std::ranges::to<Texts>()});
    bool const works = session.nodes[1]->perform(HearsTunnelEcho{wait_for_survivor});
    session.nodes[1]->perform(StopEchoes{});
    if (!works) report_closed_tunnel_port(session, "from " + session.nodes[0]->name, true);
}

}  // namespace clusterd::tool::setup
