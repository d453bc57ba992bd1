// `clusterctl update`: the plan and the question. The steps are in features/update/model/update_steps.cpp.
#include "clusterd/core/model/names.hpp"
#include "clusterd/features/update/command/following.hpp"
#include "clusterd/features/update/command/late_migration.hpp"
#include "clusterd/features/update/command/move_precautions.hpp"
#include "clusterd/features/update/command/operations_verb.hpp"
#include "clusterd/programs/clusterctl/client/fresh_readiness.hpp"
#include "clusterd/programs/clusterctl/text/questions.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/plan.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <algorithm>
#include <cstdio>

namespace clusterd::tool {
namespace {

struct UpdateRequest {
    ops::Order order;
    std::string wait_limit = "20min", migrate, migrated;
    bool yes = false, dry_run = false, resume = false, abort = false, no_failback = false, no_trial = false, force = false;
};

ops::Order update_order(Options const& options, UpdateRequest const& asked) {
    auto const limit = parse_timeout(asked.wait_limit);
    if (!limit || *limit < std::chrono::seconds(10))
        throw Stop{exit_usage, fmt::format("--wait-limit {}: a duration of at least 10s is expected", asked.wait_limit)};
    ops::Order order = asked.order;
    order.user = user_name();
    order.reason = options.reason;
    order.wait_ms = to_ms(*limit);
    order.failback = !asked.no_failback;
    if (asked.force) order.force = true;
    order.trial = !asked.no_trial;
    if (auto const checked = ops::read_order(ops::order_json(order)); !checked) throw Stop{exit_usage, checked.error()};
    return order;
}

void add_expected_downtime(Table& table, Daemon& daemon, Spec const& spec, std::string const& node, bool twice) {
    Command drain;
    drain.verb = Verb::pause;
    drain.target = node;
    drain.drain = true;
    auto const plan =
        parse_plan(daemon.request("POST", "/v1/plan?wait_ms=30000", command_json(drain), std::chrono::seconds(40)).body);
    if (!plan) return table.add({{"  on " + node}, {"not known"}});
    for (ForecastGroup const& group : plan->typical.groups) {
        GroupSpec const* const configured = find_group(spec, group.name);
        if (group.from == group.to || !group.was_online || configured == nullptr) continue;
        auto const is_unmeasured = [&plan](ResourceSpec const& resource) {
            return std::ranges::count(plan->unmeasured, "the start of " + resource.name) > 0;
        };
        std::string each = "about " + for_people(to_ms(group.back_after)) + (twice ? " each" : "");
        if (plan->measured == 0 || std::ranges::any_of(configured->resources, is_unmeasured))
            each = "not known until 'clusterctl drill " + group.name + "' has measured it";
        if (configured->finish_connections > Duration{0})
            each = "none; open connections get " + for_people(to_ms(configured->finish_connections)) +
                   " to finish, and are then reset";
        table.add({{"  " + group.name}, {twice ? "2 moves" : "1 move"}, {each}});
    }
}

void print_update_plan(Daemon& daemon, PairSnapshot const& pair, ops::Operation const& plan) {
    std::puts(plan.order.command.empty() && plan.order.reboot != "always" ? "Plan (a node that is up to date is skipped):"
                                                                          : "Plan:");
    for (ops::Step const& step : plan.steps)
        if (!step.text.empty()) std::printf("  %s\n", step.text.c_str());
    Table table;
    for (NodeStatus const& node : pair.status.nodes)
        add_expected_downtime(table, daemon, pair.spec, node.name, plan.order.failback || node.name == first_node_of(plan));
    std::string const downtime = table.text(stdout_paint());
    std::printf("\nExpected downtime:%s\n%s", downtime.empty() && plan.notes.empty() ? " none" : "", downtime.c_str());
    for (std::string const& note : plan.notes) std::printf("  %s\n", note.c_str());
    std::puts("\nThe update goes on if this session ends. 'clusterctl operations' shows it on both nodes.\n");
    std::fflush(stdout);
}

void confirm_update() {
    if (!user_can_answer()) throw Stop{exit_usage, "nothing was updated, because there is no terminal to ask on. Add --yes"};
    if (!user_agrees("Update both nodes?")) throw Stop{exit_failed, "nothing was updated"};
}

int run_update(Options const& options, UpdateRequest const& asked) {
    if (!asked.migrate.empty() || !asked.migrated.empty())
        return migrate_late(options, asked.migrate + asked.migrated, !asked.migrate.empty());
    ops::Order const order = update_order(options, asked);
    Daemon daemon(options.socket);
    if (asked.resume || asked.abort) {
        ops::Operation const update = ask_operations(daemon, asked.resume ? "resume" : "abort", order);
        return show_operation(options, update, update.progress.empty() ? 0 : update.progress.back().n - 1, asked.abort);
    }
    PairSnapshot const pair(daemon);
    if (pair.status.permit == PermitSource::joined)
        poll_readiness(daemon, std::chrono::seconds(15),
                       [](ReadinessPoll const& poll) { return poll.own_is_new && poll.peer_is_new; });
    // Nobody may be watching such an order, so the daemon must get it and record a refusal.
    if (asked.yes && options.no_wait && !asked.dry_run) return show_operation(options, ask_operations(daemon, "update", order));
    ops::Operation const plan = ask_operations(daemon, "plan", order);
    if (!plan.id.empty() && asked.dry_run)
        throw Stop{exit_refused, "an update is running. To follow it: clusterctl operations " + plan.id};
    if (!plan.id.empty()) return show_operation(options, plan);
    if (!options.json) print_update_plan(daemon, pair, plan);
    if (asked.dry_run) {
        if (options.json) std::puts(ops::operation_json(plan).c_str());
        return exit_done;
    }
    if (!asked.yes) confirm_update();
    return show_operation(options, ask_operations(daemon, "update", order));
}

}  // namespace

void add_update(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const asked = std::make_shared<UpdateRequest>();
    auto const verb = app.add_subcommand(
        "update", "Update and reboot both machines, one after the other, while the services keep running. Requires root");
    verb.add_flag("--yes", asked->yes, "Do not ask for confirmation");
    std::vector<Argument> const of_a_new_update{
        verb.add_flag("--dry-run", asked->dry_run, "Only show the plan"),
        verb.add_option("--package", asked->order.packages, "Upgrade only these packages").type_name("NAME"),
        verb.add_option("--command", asked->order.command, "A shell command to run as root on each node, instead of apt or dnf")
            .type_name("TEXT"),
        verb.add_option("--reboot", asked->order.reboot, "auto, always or never").type_name("WHEN").capture_default_str(),
        verb.add_option("--wait-limit", asked->wait_limit, "How long a node may take to come back, or a replica to catch up")
            .type_name("DURATION")
            .capture_default_str(),
        verb.add_flag("--no-failback", asked->no_failback, "Do not move the groups back at the end")};
    verb.add_flag("--no-trial", asked->no_trial, "Do not try the services in a sandbox on an updated node");
    verb.add_flag("--force", asked->force, force_help);
    Argument const resuming = verb.add_flag("--resume", asked->resume, "Continue the update that has stopped");
    Argument const aborting =
        verb.add_flag("--abort", asked->abort,
                      "End the update, and resume the node that it has paused. An installation in progress finishes first");
    Argument const migrating = verb.add_option("--migrate", asked->migrate,
                                               "Only run the scripts of the packages that were upgraded without this group's data")
                                   .type_name("GROUP");
    Argument const accepting =
        verb.add_option("--migrated", asked->migrated, "Only record that this group's data fits the installed packages")
            .type_name("GROUP");
    resuming.excludes(aborting).excludes(migrating).excludes(accepting);
    aborting.excludes(migrating).excludes(accepting);
    migrating.excludes(accepting);
    for (Argument const& option : of_a_new_update)
        option.excludes(resuming).excludes(aborting).excludes(migrating).excludes(accepting);
    verb.callback([&options, &chosen, asked] { chosen = [&options, asked] { return run_update(options, *asked); }; });
}

}  // namespace clusterd::tool
