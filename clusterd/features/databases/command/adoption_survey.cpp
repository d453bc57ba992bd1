#include "clusterd/features/databases/command/adoption_survey.hpp"

#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/os/secret_file.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"
#include "config/edit/edits.hpp"

#include <fmt/format.h>

namespace clusterd::tool {

AskAboutDatabase ask_through(procedures::MachinePair const& pair) {
    return [&pair](std::string const& node, DatabaseRequest const& request) {
        if (request.step == DatabaseStep::audit)
            return pair.node(node).perform(procedures::AuditDatabase{request.server, request.root_password, request.needs});
        return pair.node(node).perform(procedures::InspectDatabases{request.server.type, request.root_password});
    };
}

DatabaseReply read_database_reply(std::string const& node, std::string const& json) {
    auto reply = parse_database_reply(json);
    if (reply && reply->error.empty()) return std::move(*reply);
    throw Stop{exit_failed, fmt::format("on {}, {}", node, reply ? reply->error : reply.error())};
}

bool manages_packaged_servers(procedures::MachinePair const& pair, std::string const& node) {
    return !pair.attempt([&] { pair.node(node).perform(procedures::InspectDatabases{}); });
}

AdoptionOptions adoption_options(std::string const& name, std::string const& primary, std::string const& root_password_file) {
    AdoptionOptions desired{.type = database_type_of(name), .primary = primary, .family = machine::distribution_family()};
    if (name.find_first_of("@-") != std::string::npos) desired.unit = editing::unit_name(name);
    if (name == "valkey" || name == "valkey.service") desired.unit = layouts::redis_units("valkey").front();
    if (root_password_file.empty()) return desired;
    auto const secret = read_secret_file(root_password_file);
    // The user may have typed the password itself, so the message must not repeat the name.
    if (!secret) throw Stop{exit_usage, "--root-password-file must name a file that belongs to root and has mode 0600"};
    desired.root_password = secret->substr(0, secret->find_first_of("\r\n"));
    return desired;
}

std::optional<AdoptionPlan> survey_databases(AdoptionOptions const& desired, std::array<std::string, 2> const& nodes,
                                             AskAboutDatabase const& ask) {
    if (!desired.primary.empty() && desired.primary != nodes[0] && desired.primary != nodes[1])
        throw Stop{exit_usage,
                   fmt::format("--primary {}: expected the name of a node, {} or {}", desired.primary, nodes[0], nodes[1])};
    DatabaseRequest const request{.server = {.type = desired.type}, .root_password = desired.root_password};
    DatabaseSurvey survey{nodes};
    for (std::size_t node = 0; node < 2; ++node) survey.found[node] = ask(nodes[node], request);
    return plan_adoption(desired, survey);
}

void require_adoptable(AdoptionPlan const& plan, AdoptionOptions& desired, AskAboutDatabase const& ask,
                       setup::Dialog const& dialog) {
    if (!plan.refusal.empty()) throw Stop{exit_refused, plan.refusal};
    for (PackagedDatabase server = plan.server; server.needs_password;) {
        std::string const fact =
            "MariaDB on " + plan.primary +
            (desired.root_password.empty() ? " needs the password of its root account once, to create an account for clusterd."
                                           : " does not accept that password for root.");
        if (!dialog.asks())
            throw Stop{exit_refused, fact + " Give the password with --root-password-file, or use a terminal without --yes"};
        dialog.say(fact);
        desired.root_password = dialog.ask_secret("Password of root@localhost");
        server = ask(plan.primary, {.server = server, .root_password = desired.root_password}).servers.at(0);
        if (!server.obstacle.empty())
            throw Stop{exit_refused, fmt::format("{} on {} cannot be adopted: {}", server.unit, plan.primary, server.obstacle)};
    }
}

}  // namespace clusterd::tool
