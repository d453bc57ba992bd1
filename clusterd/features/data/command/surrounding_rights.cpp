#include "clusterd/features/data/command/surrounding_rights.hpp"

#include "clusterd/features/data/command/data_commands.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"

namespace clusterd::tool {
namespace {

procedures::AccessReport ask_about_access(DaemonPair const& pair, std::string const& node, std::string const& verb,
                                          procedures::AccessOrder const& order) {
    Daemon daemon(pair.options.socket);
    Reply const reply = try_duty(daemon, "access/" + verb, pack(order), node);
    if (!reply.ok())
        throw data_refusal("the rights of the directories above the data cannot be compared: " + failure_of(reply).message +
                           ". Both nodes must be up, and run this version of clusterd");
    return procedures::unpack<procedures::AccessReport>(reply.body);
}

}  // namespace

std::string mount_options_at(DaemonPair const& pair, std::string const& node, std::string const& path) {
    return ask_about_access(pair, node, "describe", {procedures::AccessStep::preview, {{path}}}).facts.mount_options.at(0);
}

procedures::Texts match_parents(DaemonPair const& pair, std::string const& standby, procedures::AccessOrder const& order) {
    if (order.paths.empty()) return {};
    procedures::AccessReport report = ask_about_access(pair, standby, "compare", order);
    if (!report.problems.empty())
        throw data_refusal(report.problems.front().message + " " + report.problems.front().next + " Then repeat the command");
    for (std::string& change : report.changes) change += '.';
    return report.changes;
}

}  // namespace clusterd::tool
