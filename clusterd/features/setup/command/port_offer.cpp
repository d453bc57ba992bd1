#include "clusterd/features/setup/command/port_offer.hpp"

#include "clusterd/features/data/model/messages/mirror_step.hpp"
#include "clusterd/features/setup/command/replacement.hpp"
#include "clusterd/operations/procedures/machine_steps.hpp"
#include "clusterd/programs/clusterctl/procedures/system_tools.hpp"
#include "clusterd/wire/tunnel_names.hpp"
#include "config/attributes.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd::tool::setup {
namespace {

struct PortOpening {
    Machine* machine = nullptr;
    std::string source;
    int port = link_port;
    Texts protocols = {"udp", "tcp"};
    bool is_tunnelled = false;
};

enum class OfferOutcome : std::uint8_t { closed, opened, would_open };

// The first answer holds for the whole command.
bool agrees_to_rules(Session& session) {
    if (!session.allows_rules) {
        if (session.dialog.asks() && session.command == "setup" && !session.replaces_node)
            session.say(
                "Your answer also holds for the ports of further links, the witness and replication. Each rule admits only a "
                "node.");
        session.allows_rules =
            session.dialog.ask_yes_or_no(session.answers.dry_run ? "Plan with these rules?" : "Add these rules now?", "no");
    }
    return *session.allows_rules;
}

OfferOutcome offer_openings(Session& session, std::vector<PortOpening> const& wanted) {
    Dialog const& dialog = session.dialog;
    std::vector<PortOpening> openings;
    for (PortOpening const& opening : wanted) {
        auto const firewalls = opening.machine->perform(FindFirewalls{});
        if (firewalls.empty()) continue;
        if (openings.empty()) dialog.say("A firewall is active, and the cluster needs these rules:");
        dialog.say(fmt::format("{} on {}: allow {} port {} from {}", fmt::join(firewalls, " and "), opening.machine->name,
                               opening.protocols.size() > 1       ? "UDP and TCP"
                               : opening.protocols.at(0) == "udp" ? "UDP"
                                                                  : "TCP",
                               opening.port, opening.source),
                   "  ");
        openings.push_back(opening);
    }
    if (openings.empty()) return OfferOutcome::closed;
    if (!session.opened_ports && !session.answers.dry_run && (session.answers.open_ports || dialog.asks()))
        dialog.say("The rules are permanent, but they are removed if " + session.command + " does not finish.");
    if (!session.answers.open_ports && !agrees_to_rules(session)) {
        dialog.say("With --open-ports, " + session.command + " adds these rules.");
        return OfferOutcome::closed;
    }
    if (session.answers.dry_run) return OfferOutcome::would_open;
    dialog.say("Adding the rules");
    session.opened_ports = true;

    for (PortOpening const& opening : openings)
        opening.machine->perform(OpenPort{opening.source, opening.port, opening.protocols, opening.is_tunnelled});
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

// What a new machine must admit from the survivor. A mirror that was configured by hand has no record of its port.
std::optional<PortOpening> replication_opening(Session& session, ResourceSpec const& resource, std::string const& first_link) {
    Attributes const given(resource.attributes);
    if (auto const port = parse_service_port(given.text("port")); port && resource.traits.replicated)
        return PortOpening{session.nodes[1].get(), first_link, *port, {"tcp"}, true};
    if (!resource.traits.mirrored) return std::nullopt;
    std::string text;
    session.attempt([&] { text = read_on(*session.nodes[0], "/etc/drbd.d/" + given.text("drbd") + ".json"); });
    auto const record = parse_mirror_record(text);
    if (!record) return std::nullopt;
    return PortOpening{session.nodes[1].get(), record->link.own, record->port, {"tcp"}, true};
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
        return PortOpening{session.witness.get(), node.perform(FindSource{url.host}), url.port, {"tcp"}};
    };
    return offer_openings(session, {opening_for(*session.nodes[0]), opening_for(*session.nodes[1])}) == OfferOutcome::opened;
}

bool offer_witness_port(Session& session, RunningCluster const& cluster) {
    Url const url = value_or_stop(parse_url(session.order.place.path));
    std::string const source = session.nodes[0]->perform(FindSource{url.host});
    auto const& own = cluster.spec.nodes[at(cluster.status.self)].links;
    bool const is_on_a_link = std::ranges::count(own, source, &LinkSpec::address) > 0;
    std::vector<PortOpening> openings{{session.witness.get(), source, url.port, {"tcp"}}};
    for (std::size_t link = 0; link < own.size(); ++link)
        if (!is_on_a_link || own[link].address == source)
            openings.push_back({session.witness.get(), cluster.peer_spec().links.at(link).address, url.port, {"tcp"}});
    return offer_openings(session, openings) == OfferOutcome::opened;
}

void offer_ports_of_replacement(Session& session, RunningCluster const& cluster) {
    auto const& sources = cluster.spec.nodes[at(cluster.status.self)].links;
    std::vector<PortOpening> openings;
    openings.reserve(sources.size());
    for (std::size_t link = 0; link < sources.size(); ++link)
        openings.push_back({session.nodes[1].get(), sources[link].address, cluster.peer_spec().links.at(link).port});
    for (GroupSpec const& group : cluster.spec.groups)
        for (ResourceSpec const& resource : group.resources)
            if (auto opening = replication_opening(session, resource, sources.at(0).address))
                openings.push_back(std::move(*opening));
    if (openings.size() > sources.size())
        for (LinkSpec const& source : sources) openings.push_back({session.nodes[1].get(), source.address, tunnel_port, {"udp"}});
    offer_openings(session, openings);
}

void offer_replication_port(Session& session, int port) {
    auto const& ends = session.plan.links.front().ends;
    std::vector<PortOpening> openings;
    for (std::size_t node = 0; node < 2; ++node) {
        openings.push_back({session.nodes[node].get(), ends[1 - node].address, port, {"tcp"}, true});
        for (PlannedLink const& link : session.plan.links)
            openings.push_back({session.nodes[node].get(), link.ends[1 - node].address, tunnel_port, {"udp"}});
    }
    offer_openings(session, openings);
}

}  // namespace clusterd::tool::setup
