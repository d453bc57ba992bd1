#include "clusterd/features/update/model/migration.hpp"

#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/warm.hpp"
#include "clusterd/features/update/model/record.hpp"
#include "clusterd/features/update/model/update_result.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>

namespace clusterd::ops {
namespace {

constexpr Duration patience_before_migration = std::chrono::minutes(2);

bool keeps_state(GroupSpec const& group) {
    return std::ranges::any_of(group.resources,
                               [](ResourceSpec const& each) { return each.traits.holds_shared_data() || each.traits.replicated; });
}

bool has_application_unit(GroupSpec const& group) {
    return std::ranges::any_of(group.resources, is_application_unit);
}

std::vector<std::string> groups_with_state_on(View const& view, std::string const& node) {
    std::vector<std::string> groups = movable_groups_on(view, node);
    std::erase_if(groups, [&view](std::string const& name) {
        return !view.group(name)->wanted_online || !keeps_state(*find_group(view.spec, name));
    });
    return groups;
}

}  // namespace

std::vector<std::string> applications_with_state(Spec const& spec) {
    std::vector<std::string> names;
    for (GroupSpec const& group : spec.groups)
        if (keeps_state(group) && has_application_unit(group)) names.push_back(group.name);
    return names;
}

std::string describe_applications(Spec const& spec, std::vector<std::string> const& groups) {
    std::string text;
    for (GroupSpec const& group : spec.groups) {
        if (std::ranges::count(groups, group.name) == 0) continue;
        for (FilesSpec const& files : group.files) text += fmt::format("path|{}|{}\n", group.name, files.path);
        for (ResourceSpec const& resource : group.resources) {
            auto const given = [&resource](char const* name) {
                return resource.attributes.contains(name) ? resource.attributes.at(name) : "";
            };
            if (is_application_unit(resource)) text += fmt::format("unit|{}|{}\n", group.name, given("unit"));
            if (resource.type == "data") text += fmt::format("path|{}|{}\n", group.name, given("path"));
            if (resource.traits.replicated && !resource.traits.agent_replicates)
                text += fmt::format("{}|{}|{}|{}|{}|{}|{}\n", resource.type, group.name, given("data"), given("user"),
                                    given("config"), given("cluster"), given("program"));
        }
    }
    return text;
}

namespace {

// The script answers with the groups for which it has packages to install.
void note_affected_groups(Migration& migration, std::string const& answer) {
    std::istringstream words(answer);
    for (std::string group; words >> group;)
        if (std::ranges::count(migration.groups, group) == 0) migration.groups.push_back(group);
}

// It is empty once the script has succeeded.
std::optional<Verdict> run_package_script(Turn const& turn, std::vector<std::string> const& groups, char const* what) {
    if (turn.has_asked()) return turn.package_outcome(what);
    JobOrder order = turn.package_order();
    order.tried_versions = turn.operation.migration->versions;
    order.applications = describe_applications(turn.view.spec, groups);
    return Task(std::move(order));
}

Next skip_migration(Turn const& turn) {
    turn.operation.migration.reset();
    auto const here = turn.operation.steps.begin() + turn.operation.step;
    return {
        static_cast<std::uint32_t>(std::ranges::find(here, turn.operation.steps.end(), StepKind::reunite, &Step::kind) - here + 1)};
}

Verdict survey_applications(Turn const& turn) {
    std::optional<Migration>& migration = turn.operation.migration;
    if (!migration) migration.emplace();
    if (auto const pending = run_package_script(turn, turn.step.names, "download")) return *pending;
    migration->versions = turn.attempt.result->versions.value_or("");
    note_affected_groups(*migration, turn.attempt.result->message);
    return migration->versions.empty() && !migration->has_begun ? skip_migration(turn) : Next{};
}

// A group that is only a database may hold the data of any of the applications.
Verdict provide_packages(Turn const& turn) {
    if (auto const pending = run_package_script(turn, {}, "download")) return *pending;
    Migration& migration = *turn.operation.migration;
    note_affected_groups(migration, turn.attempt.result->message);
    if (migration.groups.empty()) return skip_migration(turn);
    for (std::string const& name : turn.step.names)
        if (GroupSpec const* const group = find_group(turn.view.spec, name);
            group != nullptr && !has_application_unit(*group) && replicated_resource(*group) != nullptr)
            note_affected_groups(migration, name);
    return Next{};
}

std::vector<std::string> databases_of(Turn const& turn) {
    std::vector<std::string> names;
    for (auto const& [name, each] : turn.view.status.replicated)
        if (!each.by_agent && std::ranges::count(turn.operation.migration->groups, each.group) > 0) names.push_back(name);
    return names;
}

std::vector<Command> hold_commands(Turn const& turn, std::vector<std::string> const& targets, bool holds) {
    std::vector<Command> commands;
    for (std::string const& target : targets) {
        Found const found = find_by_name(turn.view.spec, target);
        if (found.group == nullptr) continue;
        commands.push_back(turn.command(Verb::hold, target, found.resource == nullptr ? "" : turn.operation.migration->standby));
        commands.back().on = holds;
    }
    return commands;
}

std::string displacement(Turn const& turn) {
    for (std::string const& group : turn.operation.migration->groups)
        if (turn.view.owner_of(group) != turn.step.node) return fmt::format("group {} is no longer on {}", group, turn.step.node);
    return {};
}

// A resumed update may have to repair the application, so only the first attempt requires that all is well.
Verdict separate_nodes(Turn const& turn) {
    Migration& migration = *turn.operation.migration;
    View const& view = turn.view;
    if (std::string const moved = displacement(turn); !moved.empty())
        return TaskResult{State::failed, moved + ". Move it back, or begin a new update"};
    if (!turn.has_asked()) {
        std::string obstacle = pair_obstacle(view);
        bool const is_first = migration.standby.empty();
        if (obstacle.empty() && is_first) obstacle = sparing_obstacle(view, view.peer().name);
        if (obstacle.empty() && is_first) obstacle = copies_obstacle(view);
        if (!obstacle.empty()) return turn.wait(obstacle, patience_before_migration);
        migration.standby = view.peer().name;
        add_progress(turn.operation, view.now,
                     fmt::format("{} cannot move or fail over until both nodes have the new packages", listed(migration.groups)));
        std::vector<std::string> targets = migration.groups;
        std::ranges::copy(databases_of(turn), std::back_inserter(targets));
        return Task(GiveCommands{hold_commands(turn, targets, true)});
    }
    if (Verdict outcome = turn.outcome(); !std::holds_alternative<Next>(outcome)) return outcome;
    for (std::string const& name : databases_of(turn))
        if (view.status.replicated.at(name).copies[at(other(view.status.self))].state.role != CopyRole::stopped)
            return turn.wait(fmt::format("the replica of {} has not stopped", name), patience_before_migration);
    return Next{};
}

Verdict install_application(Turn const& turn) {
    Operation& update = turn.operation;
    update.migration->has_begun = true;
    if (update.memo.empty()) update.memo = turn.view.boot;
    if (update.memo != turn.view.boot) return TaskResult{State::failed, turn.step.node + " went down during the installation"};
    return run_package_script(turn, update.migration->groups, "installation").value_or(Next{});
}

std::string unmigrated_copy(Turn const& turn) {
    for (std::string const& name : turn.operation.migration->groups) {
        if (std::string obstacle = copies_obstacle(turn.view, name); !obstacle.empty()) return obstacle;
        GroupStatus const* const group = turn.view.group(name);
        for (DataStatus const& data : group != nullptr ? group->data : std::vector<DataStatus>())
            if (data.storage == "copy" && (data.standby_age_ms < 0 || data.standby_age_ms >= to_ms(turn.elapsed())))
                return fmt::format("the copy of {} is from before the migration", data.path);
    }
    return {};
}

// The memo is set when the replicas have been released.
Verdict reunite_nodes(Turn const& turn) {
    Operation& update = turn.operation;
    if (!turn.has_asked() && update.memo.empty() && !databases_of(turn).empty())
        return Task(GiveCommands{hold_commands(turn, databases_of(turn), false)});
    if (turn.has_asked()) {
        if (Verdict outcome = turn.outcome(); !std::holds_alternative<Next>(outcome)) return outcome;
        turn.attempt = {.began = turn.attempt.began};
        if (update.memo == "unpinned") {
            if (!update.migrated) update.migrated.emplace();
            std::ranges::copy(update.migration->groups, std::back_inserter(*update.migrated));
            return skip_migration(turn);
        }
        update.memo = "released";
    }
    std::string const obstacle = unmigrated_copy(turn);
    if (!turn.is_calm(obstacle, std::chrono::seconds(1))) return turn.wait(obstacle);
    update.memo = "unpinned";
    return Task(GiveCommands{hold_commands(turn, update.migration->groups, false)});
}

bool stays_pinned(Operation const& update) {
    return update.migration->has_begun && update.ending != State::aborted && update.state != State::aborted;
}

}  // namespace

bool is_application_unit(ResourceSpec const& resource) {
    return resource.type == "service" && !is_clone(resource) && !resource.attributes.at("unit").starts_with("clusterd-cron@");
}

void plan_migrations(Operation& update, View const& view) {
    for (NodeStatus const& node : view.status.nodes) {
        std::vector<std::string> const groups = groups_with_state_on(view, node.name);
        std::vector<std::string> applications = groups;
        std::erase_if(applications,
                      [&view](std::string const& name) { return !has_application_unit(*find_group(view.spec, name)); });
        if (applications.empty()) continue;
        std::string const& owner = node.name;
        std::string const& standby = view.other_than(owner);
        std::string const names = listed(applications);
        if (!update.order.command.empty()) {
            update.notes.push_back(fmt::format(
                "The data of {} is not migrated, because --command runs on a node without groups. Upgrade its own packages on {} "
                "instead.",
                names, owner));
            continue;
        }
        update.steps.insert(
            update.steps.end(),
            {{StepKind::survey, owner, fmt::format("{}: look for new packages of the applications in {}", owner, names), groups},
             {StepKind::provide, standby, "", groups},
             {StepKind::separate, owner},
             {StepKind::stage, standby, standby + ": install those packages, with scratch data and no network"},
             {StepKind::migrate, owner, owner + ": install them, with the real data"},
             {StepKind::reunite, owner, fmt::format("{}: pass the migrated data to {}", owner, standby)}});
        update.notes.push_back(fmt::format(
            "If its applications have new packages, {} is down on {} while they restart it and migrate its data, as on one "
            "machine. It cannot fail over while they are installed.",
            names, owner));
    }
}

Verdict migration_step(Turn const& turn) {
    if (turn.step.kind == StepKind::survey) return survey_applications(turn);
    if (!turn.operation.migration) return TaskResult{State::failed, "the record of the update has lost its packages"};
    if (turn.step.kind == StepKind::provide) return provide_packages(turn);
    if (turn.step.kind == StepKind::separate) return separate_nodes(turn);
    return turn.step.kind == StepKind::reunite ? reunite_nodes(turn) : install_application(turn);
}

std::vector<Command> commands_to_leave_migration(Turn const& turn) {
    Operation const& update = turn.operation;
    if (!update.migration || update.migration->standby.empty()) return {};
    std::vector<std::string> targets = databases_of(turn);
    if (!stays_pinned(update)) std::ranges::copy(update.migration->groups, std::back_inserter(targets));
    return hold_commands(turn, targets, false);
}

void leave_migration(Operation& update) {
    if (update.migration && !stays_pinned(update)) update.migration->standby.clear();
}

std::string migration_advice(Operation const& update) {
    if (!update.migration || !update.migration->has_begun) return {};
    std::string const names = listed(update.migration->groups);
    if (update.state == State::stopped)
        return fmt::format("The nodes may have different versions, so {} cannot fail over. ", names);
    return fmt::format("{} can fail over again, but the nodes may have different versions of its packages. Update again soon. ",
                       names);
}

}  // namespace clusterd::ops
