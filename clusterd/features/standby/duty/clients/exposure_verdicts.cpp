// The verdicts on a port that one node's firewall opens to more hosts than the other's. See verdicts.hpp.
//
// A note names the node whose rules count for a port: the last owner that has limited it while both firewalls agreed. A failover
// to the other node therefore does not make its open port the rule. Accepting a finding names that node instead.
#include "clusterd/core/model/cause.hpp"
#include "clusterd/features/standby/duty/clients/acceptance.hpp"
#include "clusterd/features/standby/duty/clients/verdicts.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::clients {
namespace {

constexpr char reference_prefix[] = "closed by: ";

std::string reference_key(firewalls::ServedPort const& port) {
    return fmt::format("{}{} {}", reference_prefix, port.group, firewalls::port_words(port));
}

void judge_exposure(Verdicts& verdicts, firewalls::PortAccess const& access) {
    std::string const key = reference_key(access.port);
    bool const is_equal = access.only_by_first.empty() && access.only_by_second.empty();
    if (is_equal || verdicts.notes.get(key).empty()) verdicts.notes.set(key, access.refused.empty() ? "" : verdicts.node);
    bool const is_on_standby = verdicts.notes.get(key) != verdicts.peer;
    std::string const& host = is_on_standby ? access.only_by_second : access.only_by_first;
    if (host.empty()) return;
    std::string const& open = is_on_standby ? verdicts.peer : verdicts.node;
    std::string const& closed = is_on_standby ? verdicts.node : verdicts.peer;
    std::string const& listing = is_on_standby ? verdicts.firewalls.owners_listing : verdicts.firewalls.standbys_listing;
    Finding finding{.cause = Cause::port_exposed,
                    .message = fmt::format("The firewall of {} closes {} of {} to hosts such as {}, but {} {} them.", closed,
                                           firewalls::port_words(access.port), access.port.group, host, open,
                                           is_on_standby ? "would admit" : "admits"),
                    .group = access.port.group,
                    .definite = is_on_standby};
    if (is_on_standby) finding.hinders = other(verdicts.self);
    verdicts.found.push_back(
        {.key = key,
         .finding = advised(finding, or_accept(firewalls::advice_to_close(open, closed, listing), finding.group)),
         .patience = {},
         .accepted = open,
         .topic = finding.group + " " + open});
}

}  // namespace

void judge_exposures(Verdicts& verdicts) {
    std::string const key = "firewalls not compared";
    if (verdicts.notes.is_open(key, !verdicts.firewalls.failure.empty()))
        verdicts.found.push_back({key, advised({.message = fmt::format("The firewalls of {} and {} cannot be compared: {}.",
                                                                       verdicts.node, verdicts.peer, verdicts.firewalls.failure)},
                                               or_accept("Make sure yourself that both close the same ports.", ""))});
    for (firewalls::PortAccess const& access : verdicts.firewalls.ports)
        if (!verdicts.plan.owner_only.contains(access.port.group)) judge_exposure(verdicts, access);
}

bool knows_closed_ports(Notes const& notes) {
    return std::ranges::any_of(notes.starting_with(reference_prefix), [](Note const& note) { return !note.value.empty(); });
}

bool is_closed_by_standby(Verdicts const& verdicts, Port const& port) {
    return verdicts.notes.get(reference_key({.group = port.group, .number = port.number, .udp = port.udp})) == verdicts.peer;
}

}  // namespace clusterd::clients
