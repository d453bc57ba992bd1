#include "clusterd/features/setup/command/database.hpp"

#include "clusterd/features/databases/command/adoption.hpp"
#include "clusterd/features/databases/command/adoption_audit.hpp"
#include "clusterd/features/databases/command/data_offer.hpp"
#include "clusterd/features/setup/command/file_copies.hpp"
#include "clusterd/features/setup/command/plan_output.hpp"
#include "clusterd/features/setup/command/port_offer.hpp"
#include "clusterd/features/setup/command/tunnel_survey.hpp"
#include "clusterd/features/tunnel/command/encryption_check.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/programs/clusterctl/procedures/daemon_pair.hpp"
#include "clusterd/programs/clusterctl/procedures/system_tools.hpp"
#include "config/text/words.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <set>

namespace clusterd::tool::setup {
namespace {

// The user's own command, with `--protect` in place of the database's options. That works only on the server's node.
std::string setup_on_mirror(Session const& session, AdoptionPlan const& adoption) {
    static std::set<std::string> const replaced{"--database", "--service", "--primary", "--root-password-file", "--storage"};
    PackagedDatabase const& server = adoption.server;
    if (adoption.primary != session.plan.nodes[0] || !machine::package_manager().can_install())
        return "'clusterctl setup' without the database, and then: " + mirror_command_for(server, session.answers.address);
    Texts words{"clusterctl"};
    std::ifstream line("/proc/self/cmdline");
    std::string previous;
    std::getline(line, previous, '\0');
    for (std::string word; std::getline(line, word, '\0'); previous = word)
        if (!replaced.contains(previous) && !replaced.contains(word.substr(0, word.find('='))) && word != "--yes" &&
            word != "--no-files")
            words.push_back(word);
    words.insert(words.end(), {"--protect", server.unit, "--with", server.data, "--storage", "mirror"});
    return join_words(words);
}

}  // namespace

void survey_database(Session& session) {
    Answers& answers = session.answers;
    Plan& plan = session.plan;
    if (answers.database.empty()) return;
    session.step = "check the database";
    auto const machine_called = [&](std::string const& node) -> Machine& { return *session.nodes[node == plan.nodes[0] ? 0 : 1]; };
    auto const ask = [&](std::string const& node, DatabaseRequest const& request) {
        return read_database_reply(node, machine_called(node).perform(SurveyDatabases{database_json(request)}));
    };
    AdoptionOptions desired = adoption_options(answers.database, answers.primary, answers.root_password_file);
    std::optional<AdoptionPlan> adoption = survey_databases(desired, plan.nodes, ask);
    auto const on_mirror = [&session](AdoptionPlan const& refused) { return setup_on_mirror(session, refused); };
    if (adoption)
        refuse_old_server(*adoption, on_mirror);
    else
        refuse_mysql(desired, plan.nodes, ask, on_mirror);
    if (!adoption)
        throw Stop{exit_failed,
                   fmt::format("no packaged server matches '{}'. Install it on both machines. For another layout, set up the "
                               "pair without it, and then use 'clusterctl add database'",
                               answers.database)};
    require_adoptable(*adoption, desired, ask, session.dialog);
    answers.root_password = desired.root_password;
    answers.primary = adoption->primary;
    machine::FirstCopy copy;
    if (!answers.no_files)
        copy = plan_copy_between(machine_called(adoption->primary), machine_called(adoption->replica),
                                 files_order_for(adoption->server), {});
    audit_adoption(*adoption, desired, ask,
                   scope_of_adoption(*adoption, copy, !answers.no_files, setup_on_mirror(session, *adoption)));
    session.database = completed_addition({}, *adoption, copy);
    session.database.address = answers.address;
    session.database_is_closed = adoption->reach != reach_of_all && !adoption->reach.starts_with(reach_of_group);
    plan.adoption = describe_adoption(*adoption, copy);
    std::ranges::copy(adoption->warnings, std::back_inserter(plan.warnings));
    std::ranges::copy(copy.notes, std::back_inserter(plan.warnings));
    require_encryption(session, parsed_configuration(configuration_of(plan)).spec, {});
    offer_replication_port(session, value_or_stop(parse_service_port(adoption->server.port)));
    test_tunnel_port(session);
}

std::string final_configuration(Session const& session) {
    if (!session.answers.protect.empty() && !session.answers.dry_run) return session.nodes[0]->configuration();
    std::string xml = configuration_of(session.plan);
    if (session.plan.adoption.empty()) return xml;
    return value_or_stop(editing::with_addition(xml, parsed_configuration(xml).spec, session.database)).xml;
}

bool adopt_into_pair(Options const& options, Session const& session) {
    Answers const& answers = session.answers;
    if (answers.database.empty() || answers.dry_run) return false;
    AdoptionOrder order;
    order.addition.address = answers.address;
    order.desired = adoption_options(answers.database, answers.primary, answers.root_password_file);
    if (!answers.root_password.empty()) order.desired.root_password = answers.root_password;
    order.is_confirmed = !session.plan.adoption.empty();
    order.choices.yes = answers.yes;
    order.with_files = !answers.no_files;
    Options local = options;
    local.socket = Options().socket;
    local.silent = true;
    try {
        bool const adopted = adopt_database(local, order).has_value();
        if (!adopted && order.is_confirmed) throw Stop{exit_failed, "the database was not adopted."};
        return adopted;
    } catch (Stop& stop) {
        stop.message += "\nThe pair itself is set up. Repeating the command adopts the database, unless that has been done.";
        stop.result = R"({"step":"adopt the database"})";
        throw;
    }
}

}  // namespace clusterd::tool::setup
