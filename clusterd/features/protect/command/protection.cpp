#include "clusterd/features/protect/command/protection.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/features/data/command/data_commands.hpp"
#include "clusterd/features/protect/command/answer_survey.hpp"
#include "clusterd/features/protect/command/peer_check.hpp"
#include "clusterd/features/protect/command/plan_form.hpp"
#include "clusterd/features/protect/command/review.hpp"
#include "clusterd/features/protect/command/stages.hpp"
#include "clusterd/features/protect/command/test_moves.hpp"
#include "clusterd/features/protect/machine/seen_writes.hpp"
#include "clusterd/features/protect/model/unfinished.hpp"
#include "clusterd/features/standby/command/compare_verb.hpp"
#include "clusterd/features/update/model/evidence.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/text/console_reports.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/json_builder.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <span>

namespace clusterd::tool::protect {
namespace {

Outcome outcome_of(Protection const& protection, Outcome outcome) {
    JsonObject json = JsonObject::encoded(outcome_json("", "done", outcome.message));
    json.add("changed", outcome.changed).add("tested", outcome.tested);
    if (!outcome.verdict.empty()) json.add("verdict", outcome.verdict);
    json.add("parts", parts_as_json(protection.parts));
    json.add_all(plan_form(protection.plan, protection.facts, protection.surroundings, protection.request.requested));
    report_to_console("outcome", {{"verdict", outcome.verdict}, {"text", outcome.message}});
    outcome.json = json.add_all(plan_members(protection.plan, protection.surroundings)).text();
    outcome.group = protection.plan.group;
    return outcome;
}

Outcome incomplete_outcome(Plan const& plan) {
    Texts left;
    for (LeftBehind const& each : plan.left) left.push_back(each.name);
    return {.message = fmt::format(
                "The group {} is not completely protected, and not tested, because a move or failover would leave behind: {}.",
                plan.group, listed(left)),
            .verdict = "incomplete"};
}

Outcome untested_outcome(Plan const& plan, char const* reason) {
    return {.message = fmt::format("The group {0} is protected but not tested, because {1}. 'clusterctl drill {0}' tests it.",
                                   plan.group, reason),
            .verdict = "not-tested"};
}

Outcome tested_outcome(DaemonPair& pair, Protection const& protection) {
    std::string const& group = protection.plan.group;
    for (Finding const& warning : pair.nodes[0]->status().typed_warnings)
        if (ops::is_loss_of_a_move(warning) && warning.group == group)
            return {.message = fmt::format("The group {} is protected but not tested, because the test would lose data. {} {}",
                                           group, warning.message, warning.next),
                    .verdict = "not-tested"};
    report_extra_step(test_moves_step);
    Texts clauses;
    for (LeftBehind const& each : test_by_moves(pair, protection)) clauses.push_back(each.name + ": " + each.reason);
    if (protection.answers.empty() && !ports_to_ask(protection.facts, protection.address).empty())
        return {.message = fmt::format(
                    "The group {} is protected but not tested, because its answers were not compared. It has moved to {} and back.",
                    group, pair.nodes[1]->name),
                .tested = true,
                .verdict = "not-tested"};
    if (clauses.empty())
        return {.message = fmt::format("The group {} is protected. It has moved to {} and back.", group, pair.nodes[1]->name),
                .tested = true,
                .verdict = "protected"};
    return {.message = fmt::format(
                "The group {} is not completely protected, because its answers differed in the test. {}. It runs on {}.", group,
                fmt::join(clauses, ". "), pair.nodes[0]->name),
            .tested = true,
            .verdict = "incomplete"};
}

// The user has not seen these in the plan.
void add_late_risks(DaemonPair& pair, Protection& protection) {
    std::size_t const known = protection.plan.left.size();
    list_differences(pair, protection, true);
    for (LeftBehind const& each : std::span(protection.plan.left).subspan(known))
        pair.dialog.say(fmt::format("{}: {}.", each.name, console_takes_reports() ? each.cause : each.reason), "At risk   ",
                        Tone::warn);
}

void tell_status_of_risks(DaemonPair& pair, Plan const& plan, Texts names = {}) {
    for (LeftBehind const& each : plan.left)
        if (each.name.starts_with('/') || each.name.ends_with(".service")) names.push_back(each.name);
    if (auto const stored = replace_planned_risks(usual_state_directory, plan.group, names); !stored) pair.warn(stored.error());
    Daemon daemon(pair.options.socket);
    try_duty(daemon, "state/survey");
    if (!plan.databases.empty()) try_duty(daemon, "audit/now");
}

// The group may keep its address without the application.
void run_stages_or_tell_status(std::optional<DaemonPair>& pair, Protection const& protection, std::string const& active) {
    auto const failure = procedures::failure_from([&] { run_stages(pair, protection, active); });
    if (!failure) return;
    Plan const& plan = protection.plan;
    std::string const missing = !plan.services.empty()     ? plan.services.back().name
                                : !plan.containers.empty() ? plan.containers.back().definition.container.name
                                : !plan.databases.empty()  ? plan.databases.front()
                                                           : "";
    if (pair && !missing.empty())
        tell_status_of_risks(*pair, plan,
                             {fmt::format("{}{} clusterctl {}", unfinished_prefix, missing, command_of(protection.request))});
    throw Stop{*failure};
}

}  // namespace

Outcome dry_run_of(Protection const& protection) {
    Outcome outcome = outcome_of(protection, {"This was a dry run. Nothing was changed."});
    outcome.json = JsonObject::encoded(outcome.json).add("steps", planned_steps(protection)).text();
    return outcome;
}

Outcome protect_application(Options const& options, Request const& request, Protection const* agreed) {
    if (!is_root_on_a_node(options)) throw data_refusal("this command needs root on the node where the application runs");
    std::optional<DaemonPair> pair;
    connect_to_pair(pair, options, request.requested.yes);
    settle_addition(*pair, request.requested.dry_run);
    Site const site{*pair, &*pair, parsed_configuration(pair->nodes[0]->configuration())};
    Protection protection = survey_application(site, request, agreed == nullptr ? nullptr : &agreed->facts);
    if (std::string const advice = advice_on_copies(site.active.spec, protection.plan.group, protection.request.requested.storage);
        !advice.empty())
        pair->warn(advice);
    // A user of the console has no options with which to settle a risk, and needs the plan's choices.
    bool const has_choices = protection.changes() || (!protection.plan.left.empty() && console_takes_reports());
    if (agreed == nullptr && has_choices) {
        show_protection(pair->dialog, protection);
        if (request.requested.dry_run) return dry_run_of(protection);
        confirm_protection(site, protection);
    }
    if (!protection.changes()) {
        if (!request.requested.dry_run) tell_status_of_risks(*pair, protection.plan);
        if (!protection.plan.left.empty()) show_plan_rows(pair->dialog, protection);
        Outcome outcome = protection.plan.left.empty() ? untested_outcome(protection.plan, "this run has moved nothing")
                                                       : incomplete_outcome(protection.plan);
        outcome.message = "Nothing new can be added. " + outcome.message;
        return outcome_of(protection, outcome);
    }
    run_stages_or_tell_status(pair, protection, site.active.xml);
    pair->unlock();
    add_late_risks(*pair, protection);
    tell_status_of_risks(*pair, protection.plan);
    Outcome outcome =
        !protection.plan.left.empty() ? incomplete_outcome(protection.plan)
        : protection.tests()
            ? tested_outcome(*pair, protection)
            : untested_outcome(protection.plan, request.requested.no_test ? "of --no-test" : "nothing that runs has changed");
    if (outcome.tested && outcome.verdict == "incomplete")
        tell_status_of_risks(*pair, protection.plan, {"setting:answers:" + protection.plan.group});
    outcome.changed = true;
    return outcome_of(protection, outcome);
}

int run_protect(Options const& options, Request const& request) {
    Outcome const outcome = protect_application(options, request);
    if (options.json)
        fmt::print("{}\n", outcome.json);
    else
        setup::Dialog(false, true).say(outcome.message, "", outcome.verdict == "incomplete" ? Tone::warn : Tone::good);
    return exit_done;
}

}  // namespace clusterd::tool::protect
