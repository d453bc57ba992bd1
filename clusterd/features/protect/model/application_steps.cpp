#include "clusterd/features/protect/model/application_steps.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/features/data/model/data_steps.hpp"
#include "clusterd/features/protect/model/resource_addition.hpp"
#include "clusterd/operations/procedures/configuration_steps.hpp"
#include "clusterd/operations/procedures/phases.hpp"
#include "clusterd/wire/actions/units.hpp"
#include "config/edit/edits.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::procedures {
namespace {

DataAddition addition_of_directory(ApplicationAddition const& plan, HandedData const& directory) {
    return {plan.command, directory, plan.group, plan.source, {}, plan.timeout};
}

GroupStatus application_group(Status const& status, ApplicationAddition const& plan) {
    auto const group = std::ranges::find(status.groups, plan.group, &GroupStatus::name);
    return group == status.groups.end() ? GroupStatus() : *group;
}

// Empty once all parts are online.
std::string obstacle_to_application(MachinePair& pair, ApplicationAddition const& plan, bool& has_failed) {
    Texts names;
    for (HandedData const& each : plan.directories) names.push_back(each.resource);
    for (ProtectedUnit const& each : plan.units) names.push_back(each.resource);
    names.insert(names.end(), plan.serving.begin(), plan.serving.end());
    GroupStatus const group = application_group(pair.nodes[0]->status(), plan);
    std::string obstacle;
    for (std::string const& name : names) {
        auto const resource = std::ranges::find(group.resources, name, &ResourceStatus::name);
        ResourceReport const report = resource == group.resources.end() ? ResourceReport() : resource->report;
        has_failed = report.state == ResourceState::failed;
        if (has_failed || (obstacle.empty() && report.state != ResourceState::online))
            obstacle = fmt::format("{} is {}{}{}", name, word(report.state), report.message.empty() ? "" : ": ", report.message);
        if (has_failed) break;
    }
    return obstacle;
}

void await_application(MachinePair& pair, ApplicationAddition const& plan) {
    // These were paused for the restart.
    for (ResourceStatus const& each : application_group(pair.nodes[0]->status(), plan).resources)
        if (each.held_offline && std::ranges::count(plan.serving, each.name) > 0)
            pair.give({.verb = Verb::online, .target = each.name});
    // A container may exit until an earlier one is ready.
    bool const may_retry = plan.containers && plan.containers->size() > 1;
    Instant const patient_until = pair.now() + std::chrono::seconds(may_retry ? 30 : 0);
    pair.await(plan.timeout, [&] {
        bool has_failed = false;
        std::string obstacle = obstacle_to_application(pair, plan, has_failed);
        if (has_failed && pair.now() >= patient_until) throw Stop{exit_failed, obstacle};
        return obstacle;
    });
}

void activate_application(MachinePair& pair, ApplicationAddition const& plan, ApplicationMeans const& means) {
    Status const status = pair.nodes[0]->status();
    GroupStatus const group = application_group(status, plan);
    if (group.owner != index_in(status, plan.source) || group.draining_to)
        throw Stop{exit_failed, "the group has just moved. Repeat the command"};
    activate(pair, means.proposed, means.active);
}

void retire_application_units(MachinePair& pair, ApplicationAddition const& plan) {
    for (ProtectedUnit const& each : plan.units) {
        if (each.unit.empty()) continue;
        ResourceAddition const addition{
            .resource = each.resource, .unit = each.unit, .retiring = {pair.nodes[0]->name, pair.nodes[1]->name}};
        for (ProcedureStep const& step : addition_procedure(addition).final_steps) step.run(pair);
    }
    if (!plan.wrappers.empty()) pair.node(plan.source).perform(ChangeUnits{UnitChange::disable, plan.wrappers});
}

// The units stay in the configuration, and offline, until every directory is an ordinary one again. They are disabled, because the
// newest data may now be on the other node.
void withdraw_application(MachinePair& pair, ApplicationAddition const& plan) {
    for (ProtectedUnit const& each : plan.units)
        if (is_configured(pair, each.resource)) pair.give({.verb = Verb::offline, .target = each.resource});
    for (HandedData const& each : plan.directories) {
        withdraw_data(pair, addition_of_directory(plan, each));
        auto const marks = pair.nodes[0]->status().old_copies;
        if (auto const old = marks.find(each.resource); old != marks.end())
            pair.give({.verb = Verb::outdate, .target = each.resource, .to = old->second.mark, .on = false});
    }
    retire_application_units(pair, plan);
    std::string const active = pair.nodes[0]->configuration();
    std::string xml = active;
    for (ProtectedUnit const& each : plan.units)
        if (is_configured(pair, each.resource))
            xml = value_or_stop(editing::with_removal(xml, each.resource, editing::Dependents::keep)).xml;
    if (xml != active) activate(pair, xml, active);
}

void restart_withdrawn_application(MachinePair& pair, ApplicationAddition const& plan) {
    Machine& holder = holder_of_application(pair, plan);
    if (holder.name != plan.source)
        pair.warn(fmt::format("The group has moved, so the application and its newest data are on {}.", holder.name));
    for (std::string const& resource : plan.serving)
        if (std::string const why = pair.obstacle_to([&] { pair.give({.verb = Verb::online, .target = resource}); }); !why.empty())
            pair.warn(why);
    Texts units;
    for (ProtectedUnit const& each : plan.units)
        if (!each.unit.empty()) units.push_back(each.unit);
    start_released_programs(pair, holder.name, units, plan.containers);
}

}  // namespace

// The other node is prepared only if the group had moved there, and the newest data was handed back there.
Machine& holder_of_application(MachinePair& pair, ApplicationAddition const& plan) {
    Machine& peer = *pair.nodes[pair.nodes[0]->name == plan.source ? 1 : 0];
    bool const has_moved = std::ranges::any_of(
        plan.directories, [&peer](HandedData const& each) { return peer.perform(LookAtData{each.place}).prepared; });
    return has_moved ? peer : pair.node(plan.source);
}

Procedure application_procedure(ApplicationAddition const& plan, ApplicationMeans const& means) {
    Procedure procedure{.kind = "protect",
                        .command = plan.command,
                        .plan = pack(plan),
                        .undone = "The new units and directories were taken out of the cluster again, with all their data."};
    for (HandedData const& each : plan.directories)
        for (ProcedureStep const& step :
             steps_of_phase(data_addition_procedure(addition_of_directory(plan, each)).steps, StepPhase::prepare))
            procedure.steps.push_back(step);
    procedure.steps.push_back({"stop the application", "", "Restarting the application in the cluster",
                               [=](MachinePair& pair) {
                                   for (std::string const& name : means.paused) pair.give({.verb = Verb::offline, .target = name});
                                   means.stop(pair);
                               },
                               StepPhase::stop});
    procedure.steps.push_back({"apply the configuration", "", "",
                               [=](MachinePair& pair) { activate_application(pair, plan, means); }, StepPhase::configure});
    procedure.steps.push_back(
        {"start the application", "", "", [=](MachinePair& pair) { await_application(pair, plan); }, StepPhase::start});
    procedure.has_passed_the_point = [=](MachinePair& pair) {
        await_earlier_commands(pair);
        bool has_failed = false;
        return obstacle_to_application(pair, plan, has_failed).empty();
    };
    procedure.final_steps.push_back(
        {"disable the units", "", "", [=](MachinePair& pair) { retire_application_units(pair, plan); }});
    procedure.way_back.push_back(
        {"hand the application back", "", "", [=](MachinePair& pair) { withdraw_application(pair, plan); }});
    procedure.way_back.push_back(
        {"start the application", "", "", [=](MachinePair& pair) { restart_withdrawn_application(pair, plan); }, StepPhase::start});
    return procedure;
}

}  // namespace clusterd::procedures
