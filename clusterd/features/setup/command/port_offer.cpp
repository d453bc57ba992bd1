#include "clusterd/features/setup/command/port_offer.hpp"

#include "clusterd/features/setup/command/replacement.hpp"
#include "clusterd/programs/clusterctl/procedures/system_tools.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd::tool::setup {
namespace {

struct PortOpening {
    Machine* machine = nullptr;
    std::string source;
    int port = link_port;
    bool with_udp = true;
};

enum class OfferOutcome : std::uint8_t { closed, opened, would_open };

OfferOutcome offer_openings(Session& session, std::vector<PortOpening> const& wanted) {
    Dialog const& dialog = session.dialog;
    std::vector<PortOpening> openings;
    for (PortOpening const& opening : wanted) {
        auto const firewalls = opening.machine->perform(FindFirewalls{});
        if (firewalls.empty()) continue;
        if (openings.empty()) dialog.say("A firewall is active, and the cluster needs these rules:");
        dialog.say(fmt::format("{} on {}: allow {} port {} from {}", fmt::join(firewalls, " and "), opening.machine->name,
                               opening.with_udp ? "UDP and TCP" : "TCP", opening.port, opening.source),
                   "  ");
        openings.push_back(opening);
    }
    if (openings.empty()) return OfferOutcome::closed;
    if (!session.answers.open_ports && !dialog.asks()) {
        dialog.say("With --open-ports, " + session.command + " adds these rules.");
        return OfferOutcome::closed;
    }
    if (session.answers.dry_run) return OfferOutcome::would_open;
    dialog.say("The rules are permanent, but they are removed if " + session.command + " does not finish.");
    if (!session.answers.open_ports && !dialog.ask_yes_or_no("Add these rules now?")) return OfferOutcome::closed;
    dialog.say("Adding the rules");
    session.opened_ports = true;

    for (PortOpening const& opening : openings) {
        OpenPort request{opening.source, opening.port, {"tcp"}};
        if (opening.with_udp) request.protocols.emplace_back("udp");
        opening.machine->perform(request);
    }
    return OfferOutcome::opened;
}

// Only the administrator knows which clients may use the service.
void warn_about_service_ports(Session& session) {
    std::string const warning =
        "Setup opens no port for the service's clients. Make sure that both nodes' firewalls admit them. "
        "'clusterctl clients' tests that in the running pair.";
    if (std::ranges::count(session.order.warnings, warning) > 0) return;
    session.dialog.say(warning, "Warning: ", Tone::warn);
    session.order.warnings.push_back(warning);
}

bool firewall_could_explain(Session const& session, Stop const& stop) {
    return stop.code != exit_interrupted && !session.nodes[0]->is_lost() && !session.nodes[1]->is_lost();
}

}  // namespace

void test_link_with_offer(Session& session, PlannedLink const& link, std::function<void()> const& test) {
    try {
        test();
    } catch (Stop const& stop) {
        if (!firewall_could_explain(session, stop)) throw;
        OfferOutcome const outcome = offer_openings(
            session, {{session.nodes[0].get(), link.ends[1].address}, {session.nodes[1].get(), link.ends[0].address}});
        if (outcome == OfferOutcome::closed) throw;
        if (outcome == OfferOutcome::would_open) {
            session.plan.warnings.push_back(
                fmt::format("The link from {} to {} does not work yet. A dry run adds no firewall rules, so the plan assumes that "
                            "the rules will be enough.",
                            link.ends[0].address, link.ends[1].address));
            return;
        }
        warn_about_service_ports(session);
        for (auto const& node : session.nodes) node->perform(StopEchoes{});
        test();
    }
}

bool offer_witness_port(Session& session) {
    if (session.witness->perform(FindFirewalls{}).empty()) return false;
    Url const url = value_or_stop(parse_url(session.order.place.path));
    auto const opening_for = [&](Machine& node) {
        return PortOpening{session.witness.get(), node.perform(FindSource{url.host}), url.port, false};
    };
    return offer_openings(session, {opening_for(*session.nodes[0]), opening_for(*session.nodes[1])}) == OfferOutcome::opened;
}

void offer_ports_of_replacement(Session& session, RunningCluster const& cluster) {
    auto const& sources = cluster.spec.nodes[at(cluster.status.self)].links;
    std::vector<PortOpening> openings;
    openings.reserve(sources.size());
    for (std::size_t link = 0; link < sources.size(); ++link)
        openings.push_back({session.nodes[1].get(), sources[link].address, cluster.peer_spec().links.at(link).port});
    offer_openings(session, openings);
}

void offer_replication_port(Session& session, int port) {
    auto const& ends = session.plan.links.front().ends;
    offer_openings(
        session, {{session.nodes[0].get(), ends[1].address, port, false}, {session.nodes[1].get(), ends[0].address, port, false}});
}

}  // namespace clusterd::tool::setup
