#include "clusterd/features/setup/command/procedure.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/protect/command/review.hpp"
#include "clusterd/features/setup/command/application.hpp"
#include "clusterd/features/setup/command/caller_access.hpp"
#include "clusterd/features/setup/command/cutover/command.hpp"
#include "clusterd/features/setup/command/database.hpp"
#include "clusterd/features/setup/command/plan_output.hpp"
#include "clusterd/features/setup/command/port_offer.hpp"
#include "clusterd/features/setup/command/remote/own_package.hpp"
#include "clusterd/features/setup/command/remote/sudo_caller.hpp"
#include "clusterd/features/setup/command/replacement.hpp"
#include "clusterd/features/setup/command/witness_connection.hpp"
#include "clusterd/platform/machine/profiles.hpp"
#include "clusterd/platform/os/secret_file.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/console/console_verb.hpp"
#include "clusterd/programs/clusterctl/procedures/system_tools.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/wire/json_builder.hpp"

#include <fmt/format.h>

namespace clusterd::tool::setup {
namespace {

void read_fence_secrets(Answers& answers) {
    for (std::string const& text : answers.fence_secret_files) {
        auto const content = read_secret_file(value_or_stop(parse_fence_parameter(text)).value);
        std::string const key = text.substr(0, text.find('='));
        // The user may have typed the secret itself in place of the file's name, so the message must not repeat the name.
        if (!content)
            throw Stop{exit_usage,
                       "--fence-secret " + key + " must name a file that belongs to root, has mode 0600 and holds the secret"};
        answers.fence_secrets.push_back(key + "=" + content->substr(0, content->find('\n')));
    }
}

void print_warnings(Dialog const& dialog, Warnings const& warnings) {
    for (std::string const& warning : warnings) dialog.say(warning, "Warning: ", Tone::warn);
}

void print_plan(Session& session) {
    Dialog const& dialog = session.dialog;
    if (dialog.asks() && session.answers.name.empty())
        dialog.say("The cluster is named after its nodes. For another name, decline the plan, and add --name.");
    dialog.print("\n");
    for (PlanRow const& row : describe_plan(session.plan)) dialog.say(row.text, fmt::format("{:<12}", row.label));
    dialog.print("\nSetup will make these changes:\n");
    Texts changes = changes_of(setup_procedure(session.order, session.group));
    if (std::string access = describe_access(session); !access.empty()) changes.push_back(std::move(access));
    changes.insert(changes.end(), session.plan.adoption.begin(), session.plan.adoption.end());
    if (!session.answers.protect.empty()) changes.emplace_back("Protect the application, as follows.");
    session.list(changes);
    print_warnings(dialog, session.plan.warnings);
    if (!session.plan.warnings.empty() && session.answers.protect.empty()) dialog.print("\n");
}

std::string result_json(Session const& session, Procedure const& procedure) {
    Plan const& plan = session.plan;
    Warnings warnings = plan.warnings;
    warnings.insert(warnings.end(), session.order.warnings.begin(), session.order.warnings.end());
    auto const time = [](std::int64_t ms) { return ms < 0 ? JsonValue() : ms; };
    JsonValue test;
    if (session.group.measured)
        test = JsonObject{{"kind", tests_a_takeover(plan) ? "failover" : "move"},
                          {"client_ms", time(session.group.measured->client_ms)},
                          {"timeline_ms", time(session.group.measured->timeline_ms)},
                          {"application_ms", time(session.application_move_ms)}};
    JsonObject const first_copy{{"replaced", plan.copy.replaced}, {"removed", plan.copy.removed}, {"added", plan.copy.added}};
    return JsonObject{{"changed", !session.answers.dry_run},
                      {"dry_run", session.answers.dry_run},
                      {"cluster", plan.cluster},
                      {"nodes", JsonArray{plan.nodes[0], plan.nodes[1]}},
                      {"group", plan.group},
                      {"third_vote", third_vote_word(plan.vote)},
                      {"promise", promise_of(plan)},
                      {"permit_ms", plan.timing.permit / std::chrono::milliseconds(1)},
                      {"test", test},
                      {"warnings", warnings},
                      {"first_copy", first_copy},
                      {"configuration", final_configuration(session)},
                      {"steps", JsonValue::encoded(steps_json(procedure))}}
        .text();
}

std::string test_summary(DrillOutput const& test, bool takeover) {
    std::string text = takeover ? "The test failover " : "The test move ";
    text += test.timeline_ms < 0 ? "succeeded" : "took " + for_people(test.timeline_ms);
    if (test.client_ms < 0) return text + ".";
    text += ", and a client got no response for " + for_people(test.client_ms) + ".";
    // The service of a frozen node keeps responding until shortly before the permit expires.
    return takeover ? text + " After a power cut, clients wait for the whole failover." : text;
}

void print_result(Session const& session, std::optional<protect::Outcome> const& application) {
    Dialog const& dialog = session.dialog;
    Plan const& plan = session.plan;
    dialog.print("\n");
    dialog.say(fmt::format("The cluster {} is running. Clients reach the group {} at {}.", plan.cluster, plan.group,
                           format_address(plan.address.address)),
               "", Tone::good);
    if (session.group.measured && !application) dialog.say(test_summary(*session.group.measured, tests_a_takeover(plan)));
    if (application) dialog.say(application->message);
    if (session.application_move_ms >= 0)
        dialog.say(fmt::format("The application's test move took {}.", for_people(session.application_move_ms)));
    if (!session.state_left_behind.empty() && !session.answers.skip_test)
        dialog.say(fmt::format("No failover was tested, because it would leave behind: {}.", listed(session.state_left_behind)));
    if (!plan.database.empty())
        dialog.say(fmt::format("{}, setup has not moved the database; 'clusterctl drill {}' tests that.",
                               session.database_is_closed
                                   ? "The database is closed to other machines at that address. To spare its clients"
                                   : "Point the database's clients to that address. To spare them",
                               plan.group));
    dialog.say(promise_of(plan));
    print_warnings(dialog, session.order.warnings);
    char const* const sudo = sudo_caller().empty() ? "" : "sudo ";
    dialog.say(fmt::format("'{0}clusterctl status' shows the cluster, and '{0}clusterctl edit' changes it.", sudo));
    dialog.say("Nobody is told of a failure until you add an <alert>, which sends mail or calls a webhook.");
    if (!session.operators[session.peer_is_first ? 1 : 0].empty())
        dialog.say("From your next login on, 'clusterctl status' and 'clusterctl move' work without sudo.");
    if (application) dialog.say(fmt::format("'{}clusterctl console --enable' turns the web console on.", sudo));
}

Session open_session(Options const& options, std::string const& command, Answers answers) {
    Dialog const dialog(options.json, answers.yes);
    if (!dialog.asks() && !answers.yes && !answers.dry_run)
        throw Stop{exit_usage,
                   "there is no terminal on which to confirm the plan. Add --dry-run to see the plan, or --yes to accept it"};
    if (!options.remote.empty())
        throw Stop{exit_usage, fmt::format("{0} does not work with --remote. Run {0} on one of the two machines", command)};
    if (::geteuid() != 0) throw Stop{exit_refused, command + " changes both machines, so it needs root. Run the command with sudo"};
    if (!answers.package.empty())
        if (auto const package = read_package_file(answers.package); !package)
            throw Stop{exit_usage, fmt::format("--package '{}' {}", answers.package, package.error())};
    return {options, command, std::move(answers)};
}

void prepare_session(Session& session, std::function<void()> const& work) {
    try {
        prepare_procedure(session, session.command, work);
    } catch (Stop& stop) {
        if (Texts const& hosts = *session.connect_options.installed_on; !hosts.empty())
            stop.message += fmt::format(" Only the new clusterd package remains on {}.", listed(hosts));
        throw;
    }
}

void inspect_this_machine(Session& session) {
    session.step = "inspect this machine";
    session.nodes[0] = connect_locally();
    inspect_nodes(session, {});
    session.nodes[0]->perform(LockMachine{});
    session.connect_options.beside_daemon = !session.facts[0].cluster_remnant.empty() &&
                                            (session.answers.undo || !session.attempt([&] { session.nodes[0]->status(); }));
    session.step.clear();
    settle_earlier_command(session);
}

void connect_to_replacement(Session& session, std::string const& node) {
    inspect_this_machine(session);
    if (session.completed == replacement_kind) return;
    if (session.facts[0].name == node || session.facts[0].cluster_remnant.empty())
        throw Stop{exit_refused, "run this command on the node that still runs the cluster, and name the other node"};
    RunningCluster cluster = read_running_cluster(*session.nodes[0]);
    if (cluster.peer_spec().name != node)
        throw Stop{exit_usage, fmt::format("the cluster has no node '{}'. The other node is {}", node, cluster.peer_spec().name)};
    require_lost_peer(session, cluster);
    if (session.answers.peer.empty()) session.answers.peer = cluster.peer_spec().links.at(0).address;
    connect_to_peer(session);
    session.nodes[1]->perform(LockMachine{});
}

// Returns the name of the cluster if this machine is already set up.
std::optional<std::string> make_plan(Session& session, std::optional<protect::Protection>& protection) {
    inspect_this_machine(session);
    if (session.completed == replacement_kind) return session.replacement.stored.cluster;
    if (auto cluster = find_existing_cluster(session)) return cluster;
    session.plan.profiles = value_or_stop(machine::installed_profiles());
    ask_for_peer(session);
    find_surviving_peer(session);
    if (session.replaces_node) return std::nullopt;
    require_unused_peer(session);
    session.nodes[1]->perform(LockMachine{});
    session.step.clear();
    read_fence_secrets(session.answers);
    ask_for_service(session);
    recognise_database(session.answers);
    recognise_application(session.answers);
    if (auto const error = check_answers(session.answers)) throw Stop{exit_usage, error->message};
    offer_protection(session);
    ask_for_vote(session);
    survey(session);
    session.step.clear();
    protection = plan_protection(session);
    if (!protection) offer_access(session);
    order_pair(session);
    order_first_group(session);
    print_plan(session);
    if (protection) show_protection(session.dialog, *protection);
    return std::nullopt;
}

std::string with_application(std::string const& json, std::optional<protect::Outcome> const& application) {
    return application ? JsonObject::encoded(json).add("protect", JsonValue::encoded(application->json)).text() : json;
}

int complete_existing_cluster(Options const& options, Session const& session, std::string const& cluster) {
    if (!session.answers.protect.empty()) {
        session.dialog.say("The cluster " + cluster + " is set up.");
        protect::Outcome const application = protect_in_pair(options, session, nullptr);
        session.dialog.say(application.message, "", Tone::good);
        bool const changed = application.changed || !session.completed.empty();
        std::string const json = JsonObject{{"changed", changed}, {"cluster", cluster}}.text();
        if (options.json) std::puts(with_application(json, application).c_str());
        return exit_done;
    }
    bool const adopted = adopt_into_pair(options, session);
    bool const changed = adopted || !session.completed.empty();
    char const* const state = changed ? " is now set up." : " is already set up. Nothing was changed.";
    session.dialog.say("The cluster " + cluster + (adopted ? " now runs the database." : state));
    if (options.json) print_json({{"changed", changed}, {"cluster", cluster}});
    return exit_done;
}

int begin_cutover(Options const& options, Answers const& answers) {
    if (auto const error = check_cutover_answers(answers)) throw Stop{exit_usage, error->message};
    Session session = open_session(options, "setup", answers);
    read_fence_secrets(session.answers);
    prepare_session(session, [&] { inspect_this_machine(session); });
    return run_cutover(session);
}

}  // namespace

int run_replace_node(Options const& options, std::string const& node, Answers answers) {
    if (auto const error = check_host(answers.peer); error && !answers.peer.empty())
        throw Stop{exit_usage, fmt::format("--host '{}' {}", answers.peer, error->message)};
    Session session = open_session(options, "replace-node", std::move(answers));
    prepare_session(session, [&] { connect_to_replacement(session, node); });
    return session.completed == replacement_kind ? report_replacement(session) : replace_peer(session);
}

int run_witness_connect(Options const& options, Answers answers) {
    if (auto const error = check_host(answers.witness)) throw Stop{exit_usage, "'" + answers.witness + "' " + error->message};
    bool const only_fetches = !answers.name.empty();
    if (auto const error = check_name(answers.name); error && only_fetches)
        throw Stop{exit_usage, "'" + answers.name + "' " + error->message};
    answers.yes = answers.yes || only_fetches;
    Session session = open_session(options, "witness connect", std::move(answers));
    session.options.reason = options.reason.empty() ? "clusterctl witness connect" : options.reason;
    std::optional<RunningCluster> cluster;
    prepare_session(session, [&] {
        inspect_this_machine(session);
        if (only_fetches) return plan_witness_credentials(session);
        cluster = plan_witness_vote(session);
    });
    if (session.answers.dry_run)
        session.say("This was a dry run. Nothing was changed.");
    else if (only_fetches)
        fetch_witness_credentials(session);
    else if (cluster)
        give_vote_to_witness(session, *cluster);
    Plan const& plan = session.plan;
    if (options.json)
        print_json({{"url", plan.vote_target},
                    {"header_file", plan.access.header_file},
                    {"ca_file", plan.access.ca_file},
                    {"changed", !session.answers.dry_run && (only_fetches || cluster.has_value())}});
    return exit_done;
}

int run_setup(Options const& options, Answers answers) {
    interpret_options(answers);
    if (auto const error = check_answers(answers)) throw Stop{exit_usage, error->message};
    if (!answers.from.empty() || answers.undo) return begin_cutover(options, answers);
    Dialog const dialog(options.json, answers.yes);
    if (auto const error = check_complete(answers); error && !dialog.asks()) throw Stop{exit_usage, error->message};
    Session session = open_session(options, "setup", std::move(answers));
    std::optional<std::string> existing;
    std::optional<protect::Protection> protection;
    auto const plan_and_confirm = [&] {
        existing = make_plan(session, protection);
        if (existing || session.replaces_node || session.answers.dry_run) return;
        protection ? confirm_with_protection(session, *protection) : session.confirm();
    };
    prepare_session(session, plan_and_confirm);
    if (session.completed == replacement_kind) return report_replacement(session);
    if (session.replaces_node) return replace_peer(session);
    if (existing) return complete_existing_cluster(options, session, *existing);
    Procedure const procedure = setup_procedure(session.order, session.group);
    std::optional<protect::Outcome> application;
    if (session.answers.dry_run) {
        if (protection) application = dry_run_of(*protection);
        dialog.print((protection ? "" : final_configuration(session)) + "\nThis was a dry run. Nothing was changed.\n");
    } else {
        clear_witness(session, session.order.stored);
        run_procedure(session, procedure);
        grant_access(session);
        adopt_into_pair(options, session);
        if (protection) application = protect_in_pair(options, session, &*protection);
        session.application_move_ms = duration_of_test_move(session, application.value_or(protect::Outcome()));
        print_result(session, application);
        if (dialog.asks() && !options.json && !protection) offer_permanent_console(options);
    }
    if (options.json) std::puts(with_application(result_json(session, procedure), application).c_str());
    return exit_done;
}

}  // namespace clusterd::tool::setup
