#include "clusterd/features/protect/model/resource_addition.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/operations/procedures/configuration_steps.hpp"
#include "clusterd/wire/actions/cluster.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd::procedures {
namespace {

// A node refuses until it has activated the configuration, and after a rollback.
void retire_added_service(MachinePair& pair, ResourceAddition const& plan) {
    for (std::string const& node : plan.retiring)
        pair.await(
            std::chrono::seconds(30),
            [&] {
                if (!is_configured(pair, plan.resource)) return std::string();
                return pair.obstacle_to([&] { pair.node(node).perform(RetireService{plan.unit}); });
            },
            exit_failed);
}

// If it is in doubt which node has the right files, the operator gets the commands.
void push_added_files(MachinePair& pair, ResourceAddition const& plan, FirstPush const& push) {
    if (!is_configured(pair, plan.resource)) return;
    Status const status = pair.nodes[0]->status();
    auto const group = std::ranges::find(status.groups, plan.group, &GroupStatus::name);
    bool const runs_on_source =
        group != status.groups.end() && group->owner == index_in(status, plan.source) && group->state == GroupState::online;
    std::string obstacle = runs_on_source ? "that needs --yes without --confirm" : "the group is not online on " + plan.source;
    if (runs_on_source && push.is_allowed)
        obstacle = pair.obstacle_to([&] { pair.nodes[0]->perform(PushFiles{push.set, plan.source}); });
    if (obstacle.empty()) return pair.say(fmt::format("Copied {} to {}.", push.path, plan.target));
    pair.warn(
        fmt::format("{0} was not copied to {1}: {2}. See 'clusterctl files diff {3}', and then run 'clusterctl files push {3} "
                    "--from NODE'.",
                    push.path, plan.target, trim_end(obstacle, ". "), push.set));
}

}  // namespace

// The unit is disabled last, so that something starts the service after a power cut at any moment.
Procedure addition_procedure(ResourceAddition const& plan, std::function<void(MachinePair&)> apply) {
    Procedure procedure{.kind = "add", .command = plan.command, .plan = pack(plan), .undone = "Nothing was changed."};
    procedure.steps.push_back({"apply the configuration", "", "", std::move(apply), StepPhase::configure});
    procedure.has_passed_the_point = [plan](MachinePair& pair) {
        await_earlier_commands(pair);
        return is_configured(pair, plan.resource);
    };
    if (!plan.retiring.empty())
        procedure.final_steps.push_back(
            {"disable the unit", fmt::format("Only the cluster will start {} on {}.", plan.unit, fmt::join(plan.retiring, " and ")),
             "", [plan](MachinePair& pair) { retire_added_service(pair, plan); }});
    for (FirstPush const& push : plan.pushes)
        procedure.final_steps.push_back(
            {"copy the files", "", "", [plan, push](MachinePair& pair) { push_added_files(pair, plan, push); }});
    return procedure;
}

}  // namespace clusterd::procedures
