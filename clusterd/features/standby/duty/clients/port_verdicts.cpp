// The verdicts on the services' ports. See verdicts.hpp.
#include "clusterd/core/model/cause.hpp"
#include "clusterd/features/standby/duty/clients/acceptance.hpp"
#include "clusterd/features/standby/duty/clients/verdicts.hpp"
#include "clusterd/features/standby/model/messages/usual_answers.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace clusterd::clients {
namespace {

std::string port_name(Port const& port) {
    return fmt::format("{} port {}", port.udp ? "UDP" : "TCP", port.number);
}

std::string place_of(Port const& port) {
    return port.address.empty() ? port_name(port) : port_name(port) + " of " + port.address;
}

std::string server_of(Port const& port) {
    return port.resource.empty() ? "Group " + port.group : port.resource;
}

std::string key_of(std::string_view what, Port const& port) {
    return fmt::format("{}: {} {}", what, port.group, place_of(port));
}

Suspicion& suspect(Verdicts& verdicts, std::string const& key, Cause cause, Port const& port, std::string const& message,
                   std::string const& next) {
    return verdicts.found.emplace_back(
        Suspicion{key, advised({cause, message, "", port.group, port.resource}, or_accept(next, port.group))});
}

bool is_reached(Port const& port) {
    if (!port.failure.empty()) return false;
    if (!port.udp) return port.to_floating.response == Response::open;
    return port.to_floating.response != Response::not_sent && (port.to_floating.arrived || !port.check.empty());
}

// Whether a port that the standby has never reached is meant for clients, and is not a back end or a port for administrators.
bool is_for_clients(Port const& port, std::vector<Port> const& all) {
    if (port.claim == Claim::check) return true;
    bool group_is_reached = false;
    for (Port const& sibling : all) {
        if (sibling.group != port.group) continue;
        if (is_reached(sibling) && sibling.number == port.number && sibling.udp == port.udp) return false;
        if (is_reached(sibling) || sibling.claim > Claim::local_check) group_is_reached = true;
    }
    if (port.claim == Claim::resource_type) return port.listening || !port.listens_on.empty();
    bool const is_public = port.number == 53 || port.number == 80 || port.number == 443;
    return port.listening ? is_public || !group_is_reached : is_public && !group_is_reached;
}

bool is_redirected(PortProbe const& probe, Port const& port) {
    return probe.arrived_at != 0 && probe.arrived_at != port.number;
}

std::string redirect_advice(std::string const& node) {
    return fmt::format("Find the rule with 'nft list ruleset' or 'iptables -t nat -S' on {}, and correct it.", node);
}

bool is_filtered(Port const& port) {
    return !port.to_floating.arrived && port.to_floating.response != Response::open;
}

// A firewall that has always closed a port does so on purpose, unless it shuts every host out of the whole group.
bool is_closed_on_purpose(Verdicts const& verdicts, Port const& port, std::vector<Port> const& all) {
    auto const is_used = [&port](Port const& each) { return each.group == port.group && is_reached(each); };
    auto const has_clients = [&port](auto const& each) { return each.port.group == port.group && !each.admitted.empty(); };
    auto const is_limited = [&port](auto const& each) { return each.port.number == port.number && !each.refused.empty(); };
    return is_filtered(port) && std::ranges::any_of(verdicts.firewalls.ports, is_limited) &&
           (std::ranges::any_of(all, is_used) || std::ranges::any_of(verdicts.firewalls.ports, has_clients));
}

// The reason and the next step.
std::pair<std::string, std::string> why_unreached(Verdicts const& verdicts, Port const& port) {
    std::string const& owner = verdicts.node;
    if (is_redirected(port.to_floating, port) && port.listening)
        return {fmt::format("a NAT rule in the firewall of {} redirects it to port {}", owner, port.to_floating.arrived_at),
                redirect_advice(owner)};
    if (!port.listening && !port.listens_on.empty())
        return {"the server listens only on " + port.listens_on, "Make the server listen on " + port.address + " too."};
    if (!port.listening && port.claim == Claim::listener)
        return {"the server does not listen on that port any more", fmt::format("Check the server's configuration on {}.", owner)};
    if (is_filtered(port))
        return {fmt::format("the packets do not get through the firewall of {}, or do not reach that node", owner),
                fmt::format("Check the firewall of {} (nftables, iptables, ufw or firewalld), and the NAT rules and routes of both "
                            "nodes.",
                            owner)};
    if (!port.failure.empty())
        return {port.failure,
                fmt::format("Check the server's access rules, the firewall of {}, and the MTU of both nodes.", owner)};
    return {
        fmt::format("the packets pass the firewall of {}, but no connection is made", owner),
        fmt::format(
            "Check the NAT rules, the routes and the outgoing firewall rules of {}, and whether the firewall of {} admits replies.",
            owner, verdicts.peer)};
}

// Returns whether the port is meant for clients. A standby outside the address's subnet may have no way to it by design.
bool judge_reach(Verdicts& verdicts, Port const& port, std::vector<Port> const& all) {
    bool const is_near = !port.standby_address.empty();
    bool const was_reached =
        verdicts.notes.ever(key_of(is_near ? "reached" : "reached by " + verdicts.peer, port), is_reached(port));
    if (!was_reached && (!is_near || !is_for_clients(port, all) || is_closed_on_purpose(verdicts, port, all))) return false;
    std::string const key = key_of("unreachable", port);
    if (!verdicts.notes.is_open(key, !is_reached(port))) return is_reached(port);
    auto const [reason, next] = why_unreached(verdicts, port);
    suspect(verdicts, key, Cause::service_unreachable, port,
            fmt::format("{} is healthy on {}, but {} can't be reached from {}: {}. Clients are probably locked out too.",
                        server_of(port), verdicts.node, place_of(port), verdicts.peer, reason),
            next);
    return true;
}

bool is_admitted(PortProbe const& probe, Port const& port) {
    return probe.response == Response::open || (probe.arrived && (port.udp || probe.response == Response::reset));
}

bool is_blocked(PortProbe const& probe, Port const& port) {
    return probe.response != Response::not_sent && !is_admitted(probe, port);
}

// Returns whether a node's firewall shuts out remote clients that it has admitted before. Shutting out the rest of the world is
// no fault while the known clients are admitted.
bool judge_admissions(Verdicts& verdicts, Port const& port, bool of_owner) {
    auto const& results = of_owner ? port.owner_admits : port.standby_admits;
    if (results.empty()) return false;
    std::string const& node = of_owner ? verdicts.node : verdicts.peer;
    std::string const place = fmt::format("{} {}", of_owner ? port.address : port.standby_address, port.number);
    bool const anyone_matters =
        std::ranges::none_of(results, &Admission::reply) || std::ranges::count(remembered_clients(verdicts.notes), any_client) > 0;
    Admission const* refused = nullptr;
    for (Admission const& result : results) {
        bool const was_admitted = verdicts.notes.ever(fmt::format("admitted: {} {}", place, result.client), result.reply);
        if (was_admitted && !result.reply && refused == nullptr && (anyone_matters || result.client != any_client))
            refused = &result;
    }
    std::string const key = "closed to remote clients: " + place;
    if (!verdicts.notes.is_open(key, refused != nullptr) || refused == nullptr) return false;
    Suspicion& found =
        suspect(verdicts, key, of_owner ? Cause::client_route : Cause::standby_firewall, port,
                fmt::format("The firewall of {} admits the other node to {}, but has begun to block {}{}.", node, port_name(port),
                            refused->request ? "the replies to " : "", clients_like(refused->client)),
                fmt::format("Check the addresses in the firewall rules of {} (nftables, iptables, ufw or firewalld).", node));
    if (!of_owner) found.finding.hinders = other(verdicts.self);
    return true;
}

bool judge_standby_redirect(Verdicts& verdicts, Port const& port) {
    std::string const key = key_of("redirected on " + verdicts.peer, port);
    bool const differs = is_redirected(port.to_standby, port) && port.to_floating.arrived_at == port.number;
    if (!verdicts.notes.is_open(key, differs)) return false;
    suspect(verdicts, key, Cause::standby_firewall, port,
            fmt::format("A NAT rule in the firewall of {} redirects {} to port {}, which {} does not do.", verdicts.peer,
                        port_name(port), port.to_standby.arrived_at, verdicts.node),
            redirect_advice(verdicts.peer))
        .finding.hinders = other(verdicts.self);
    return true;
}

// Returns the word for the summary.
std::string judge_standby_firewall(Verdicts& verdicts, Port const& port) {
    if (port.to_standby.response == Response::not_sent || verdicts.plan.owner_only.contains(port.group)) return "untested";
    if (verdicts.plan.replicated.contains(port.resource) && port.to_standby.response == Response::reset) return "untested";
    auto const is_exposed = [&port](auto const& each) { return each.port.number == port.number && !each.only_by_first.empty(); };
    if (is_closed_by_standby(verdicts, port) && std::ranges::any_of(verdicts.firewalls.ports, is_exposed)) return "blocked";
    // If the owner admits the port only on the floating address, the standby's own address proves nothing.
    if (needs_control(port) && is_reached(port) && is_blocked(port.to_owner, port)) return "untested";
    bool const admitted_strangers =
        verdicts.notes.ever(key_of("open to all on " + verdicts.peer, port), is_admitted(port.as_stranger, port));
    bool const blocks_peer = is_blocked(port.to_standby, port);
    bool const blocked = blocks_peer || (admitted_strangers && is_blocked(port.as_stranger, port));
    std::string const key = fmt::format("closed on {}: {} {}", verdicts.peer, port.standby_address, port_name(port));
    if (verdicts.notes.is_open(key, blocked)) {
        suspect(verdicts, key, Cause::standby_firewall, port,
                fmt::format("The firewall of {0} blocks {1}{2}, so the clients of {3} would be locked out after a takeover (tested "
                            "from {4} to {5}).",
                            verdicts.peer, port.to_standby.arrived && blocks_peer ? "the replies from " : "", port_name(port),
                            port.group, blocks_peer ? port.owner_address : port.address, port.standby_address),
                fmt::format("Give both firewalls (nftables, iptables, ufw or firewalld) the same rules for {}.", port_name(port)))
            .finding.hinders = other(verdicts.self);
    }
    return blocked || judge_standby_redirect(verdicts, port) || judge_admissions(verdicts, port, false) ? "blocked" : "open";
}

// The best class that was seen is the usual one, so a repair raises no warning. Returns whether the status is worse.
bool judge_status(Verdicts& verdicts, Port const& port, bool from_standby) {
    int const status = from_standby ? port.standby_status : port.owner_status;
    if (status < 200) return false;
    // The standby is compared with its own past only while the owner's class stays the same.
    std::string const key = usual_status_key(port.group, port.attributes) +
                            (from_standby ? fmt::format(" {} {}xx", port.address, port.owner_status / 100) : "");
    std::string const usual = verdicts.notes.get(key);
    std::string const seen = std::to_string(status);
    if (usual.empty() || seen[0] < usual[0]) verdicts.notes.set(key, seen);
    if (usual.empty() || seen[0] <= usual[0]) return false;
    char const* const hint = status >= 500   ? "the servers or programs behind it"
                             : status >= 400 ? "the site's files, their permissions and the access rules"
                                             : "its redirects";
    suspect(verdicts, key, Cause::http_status_changed, port,
            fmt::format("{} on {} responds{} with HTTP status {} instead of the usual {} ({}).", server_of(port), verdicts.node,
                        from_standby ? " to " + verdicts.peer : "", status, usual, port_name(port)),
            fmt::format("Read the server's error log on {}, and check {}.", verdicts.node, hint))
        .accepted = seen;
    verdicts.found.back().finding.requests_fail = status >= 400;
    return true;
}

void judge_page(Verdicts& verdicts, Port const& port) {
    Notes& notes = verdicts.notes;
    std::string const page = usual_status_key(port.group, port.attributes);
    if (port.owner_status == 200 && port.page_size >= 0 && notes.ever("content, " + page, port.page_size > 0) &&
        notes.is_open("empty, " + page, port.page_size == 0))
        suspect(verdicts, "empty, " + page, Cause::http_status_changed, port,
                fmt::format("{} on {} responds with an empty page, which had content before ({}).", server_of(port), verdicts.node,
                            port_name(port)),
                fmt::format("Check the site's files and the last deployment on {}.", verdicts.node))
            .finding.requests_fail = true;
}

}  // namespace

void add_remembered_ports(Survey& survey, Notes const& notes) {
    for (Server const& server : survey.servers)
        for (std::string const& address : server.addresses) {
            std::string const prefix = fmt::format("speaks: {} {} ", server.resource, address);
            for (Note const& note : notes.starting_with(prefix)) {
                Port port{server.group, server.resource, address};
                std::from_chars(note.key.data() + prefix.size(), note.key.data() + note.key.size(), port.number);
                if (notes.get(key_of("server", port)) == server.resource) add_unless_known(survey.ports, port);
            }
        }
}

void judge_lost_address(Verdicts& verdicts, std::string const& group, std::string const& resource) {
    Finding const finding{
        Cause::service_unreachable,
        fmt::format("{0} is online on {1}, but {2} gets no answer for it by ARP or neighbour discovery. The clients of one of the "
                    "nodes may be locked out.",
                    resource, verdicts.node, verdicts.peer),
        "Check the switch ports, VLANs and cables of both nodes.", group, resource};
    verdicts.found.push_back({.key = "lost: " + resource, .finding = finding, .accepted = "", .topic = "lost address"});
}

bool needs_control(Port const& port) {
    return is_blocked(port.to_standby, port) || is_blocked(port.as_stranger, port);
}

std::vector<PortSummary> judge_ports(Verdicts& verdicts, std::vector<Port> const& ports) {
    std::vector<PortSummary> rows;
    for (Port const& port : ports) {
        if (!judge_status(verdicts, port, false) && !judge_status(verdicts, port, true)) judge_page(verdicts, port);
        if (port.address.empty()) continue;
        PortSummary& row =
            rows.emplace_back(PortSummary{port.group, port.resource, port.address, port.number, port.udp ? "udp" : "tcp",
                                          verdicts.node, "untested", "untested", port.owner_status});
        std::string const dialect = verdicts.notes.get(dialect_key({port.resource, port.address, port.number, port.udp}));
        if (!dialect.empty() && dialect != "none" && !dialect.ends_with("tcp")) row.question = dialect;
        if (!verdicts.peer_is_standby || port.to_floating.response == Response::not_sent) continue;
        row.from_standby = "private";
        if (!judge_reach(verdicts, port, ports)) continue;
        if (port.claim == Claim::listener) verdicts.notes.set(key_of("server", port), port.resource);
        row.from_standby = is_reached(port) ? "reached" : "unreachable";
        if (is_reached(port)) judge_admissions(verdicts, port, true);
        row.standby_firewall = judge_standby_firewall(verdicts, port);
    }
    return rows;
}

}  // namespace clusterd::clients
