#include "clusterd/diagnosis/status.hpp"
#include "clusterd/features/standby/command/commands.hpp"
#include "clusterd/features/standby/model/messages/client_survey.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <memory>

namespace clusterd::tool {
namespace {

// Each node answers for its own groups and routes.
clients::Summary ask_both_about_clients(Options const& options, std::string const& request, std::string const& group) {
    Daemon daemon(options.socket);
    auto const status = parse_status(daemon.get("/v1/status"));
    if (!status) throw Stop{exit_failed, status.error()};
    if (!group.empty() && std::ranges::find(status->groups, group, &GroupStatus::name) == status->groups.end())
        throw Stop{exit_refused,
                   fmt::format("refused: there is no group \"{}\". 'clusterctl status' lists the groups", printable(group))};
    std::string const body = clients::acceptance_json(group);
    auto both = clients::parse_summary(ask_duty(daemon, request, body));
    if (!both) throw Stop{exit_failed, both.error()};
    std::string const& peer = status->nodes[at(other(status->self))].name;
    if (auto const theirs = clients::parse_summary(try_duty(daemon, request, body, peer).body)) {
        both->ports.insert(both->ports.end(), theirs->ports.begin(), theirs->ports.end());
        both->accepted.insert(both->accepted.end(), theirs->accepted.begin(), theirs->accepted.end());
    } else {
        fmt::print(stderr, "clusterctl: warning: {} is not connected, so it is left out\n", peer);
    }
    return std::move(*both);
}

std::string client_ports_text(clients::Summary const& summary) {
    if (summary.ports.empty())
        return "No port has been tested. A group is tested while it is online with an IP address, unless it is in maintenance or "
               "has client-check=\"no\".\n";
    Table table;
    table.add({{"GROUP"}, {"ADDRESS"}, {"PORT"}, {"ASKED IN"}, {"OWNER"}, {"HTTP"}, {"FROM STANDBY"}, {"STANDBY'S FIREWALL"}});
    for (clients::PortSummary const& row : summary.ports)
        table.add({{row.group},
                   {row.address},
                   {fmt::format("{}/{}", row.port, row.protocol)},
                   {row.question.value_or("-")},
                   {row.owner},
                   {row.http_status == 0 ? "-" : std::to_string(row.http_status)},
                   {row.from_standby},
                   {row.standby_firewall}});
    return table.text(stdout_paint());
}

int show_client_ports(Options const& options) {
    auto const summary = ask_both_about_clients(options, "clients/show", "");
    fmt::print("{}", options.json ? clients::summary_json(summary) + "\n" : client_ports_text(summary));
    return exit_done;
}

int accept_client_findings(Options const& options, std::string const& group) {
    auto const summary = ask_both_about_clients(options, "clients/accept", group);
    std::string text = summary.accepted.empty() ? "There is no warning to accept.\n" : "";
    for (std::string const& message : summary.accepted) text += "Accepted: " + printable(message) + "\n";
    fmt::print("{}", options.json ? clients::summary_json(summary) + "\n" : text);
    return exit_done;
}

}  // namespace

void add_clients(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const verb = app.add_subcommand(
        "clients", "Show whether clients can reach each service, and whether the standby's firewall would admit them");
    verb.callback([&options, &chosen, verb] {
        if (!verb.has_subcommand()) chosen = [&options] { return show_client_ports(options); };
    });
    auto const group = std::make_shared<std::string>();
    auto const accept = verb.add_subcommand(
        "accept", "Accept the present warnings about ports, HTTP statuses, certificates and routes as intended");
    accept.add_option("GROUP", *group, "Accept only the warnings about this group");
    accept.callback([&options, &chosen, group] { chosen = [&options, group] { return accept_client_findings(options, *group); }; });
}

}  // namespace clusterd::tool
