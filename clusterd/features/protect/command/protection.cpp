#include "clusterd/features/protect/command/protection.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/features/data/command/data_commands.hpp"
#include "clusterd/features/protect/command/review.hpp"
#include "clusterd/features/protect/command/stages.hpp"
#include "clusterd/features/protect/command/test_moves.hpp"
#include "clusterd/features/protect/machine/seen_writes.hpp"
#include "clusterd/features/protect/model/unfinished.hpp"
#include "clusterd/features/standby/command/compare_verb.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/json_builder.hpp"

#include <fmt/format.h>

namespace clusterd::tool::protect {
namespace {

Outcome outcome_of(Protection const& protection, Outcome outcome) {
    JsonObject json = JsonObject::encoded(outcome_json("", "done", outcome.message));
    json.add("changed", outcome.changed).add("tested", outcome.tested);
    outcome.json = json.add_all(plan_members(protection.plan, protection.surroundings)).text();
    outcome.group = protection.plan.group;
    return outcome;
}

std::string test_result(DaemonPair& pair, Protection const& protection) {
    Plan const& plan = protection.plan;
    Texts left;
    for (LeftBehind const& each : plan.left) left.push_back(each.name);
    if (!left.empty()) return fmt::format("It was not tested, because a move or failover would leave behind: {}.", listed(left));
    if (!protection.tests()) return fmt::format("It was not tested. 'clusterctl drill {}' does that.", plan.group);
    std::int64_t bytes = 0;
    for (std::string const& path : plan.data) bytes += protection.facts.paths.at(path).bytes;
    test_by_moves(pair, plan.group, bytes + protection.storage.new_mirror_bytes);
    return fmt::format("It has moved to {} and back.", pair.nodes[1]->name);
}

void tell_status_of_risks(DaemonPair& pair, Plan const& plan) {
    Texts names;
    for (LeftBehind const& each : plan.left)
        if (each.name.starts_with('/') || each.name.ends_with(".service")) names.push_back(each.name);
    if (auto const stored = replace_planned_risks(usual_state_directory, plan.group, names); !stored) pair.warn(stored.error());
    Daemon daemon(pair.options.socket);
    try_duty(daemon, "state/survey");
}

}  // namespace

Outcome dry_run_of(Protection const& protection) {
    return outcome_of(protection, {"This was a dry run. Nothing was changed."});
}

Outcome protect_application(Options const& options, Request const& request, Protection const* agreed) {
    if (!is_root_on_a_node(options)) throw data_refusal("this command needs root on the node where the application runs");
    std::optional<DaemonPair> pair;
    connect_to_pair(pair, options, request.requested.yes);
    settle_addition(*pair, request.requested.dry_run);
    Site const site{*pair, &*pair, parsed_configuration(pair->nodes[0]->configuration())};
    Protection protection = survey_application(site, request, agreed == nullptr ? nullptr : &agreed->facts);
    if (!protection.changes()) {
        if (!request.requested.dry_run) tell_status_of_risks(*pair, protection.plan);
        if (!protection.plan.left.empty()) show_plan_rows(pair->dialog, protection);
        return outcome_of(protection, {fmt::format("Nothing new can be added to the group {}.", protection.plan.group)});
    }
    if (agreed == nullptr) {
        show_protection(pair->dialog, protection);
        if (request.requested.dry_run) return dry_run_of(protection);
        confirm_protection(site, protection);
    }
    run_stages(pair, protection, site.active.xml);
    pair->unlock();
    tell_status_of_risks(*pair, protection.plan);
    std::string const result = test_result(*pair, protection);
    return outcome_of(protection, {fmt::format("The group {} runs on {}. {}", protection.plan.group, pair->nodes[0]->name, result),
                                   true, protection.tests()});
}

int run_protect(Options const& options, Request const& request) {
    Outcome const outcome = protect_application(options, request);
    if (options.json)
        fmt::print("{}\n", outcome.json);
    else
        setup::Dialog(false, true).say(outcome.message, "", Tone::good);
    return exit_done;
}

}  // namespace clusterd::tool::protect
