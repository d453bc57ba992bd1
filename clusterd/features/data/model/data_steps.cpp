#include "clusterd/features/data/model/data_steps.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/features/data/model/data_step_parts.hpp"
#include "clusterd/operations/adoption_ledger.hpp"
#include "clusterd/operations/procedures/configuration_steps.hpp"
#include "clusterd/wire/actions/units.hpp"
#include "config/edit/edits.hpp"
#include "config/parse.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::procedures {
namespace {

constexpr int most_start_attempts = 3;

void bring_group_to(MachinePair& pair, std::string const& group, std::string const& node) {
    if (std::string const owner = owner_of_data(pair, group); !owner.empty() && owner != node)
        pair.give({.verb = Verb::move, .target = group, .to = node, .force = true});
}

// The standby comes first: if either node mounts the directory after that, the daemon refuses to remove the resource.
void put_data_back(MachinePair& pair, std::string const& owner, DataPlace const& place) {
    node_other_than(pair, owner).perform(UncoverData{place});
    if (std::string const aside = pair.node(owner).perform(CopyDataBack{place, true}); !aside.empty())
        pair.say(fmt::format("{}: what the mount had covered is now in {}.", owner, aside));
}

// The node `source` keeps an unfinished copy.
void retire_data(MachinePair& pair, HandedData const& data, std::string const& source = "") {
    for (auto const& node : pair.nodes)
        for (std::string const& kept : node->perform(RetireData{data.place, node->name == source}))
            mention_kept_home(pair, *node, kept);
    if (!is_configured(pair, data.resource)) withdraw_mark(pair, data.resource);
}

// Empty once the directory is mounted, and everything that ran before runs again.
std::string obstacle_to_serving(MachinePair& pair, DataAddition const& plan, bool& has_failed) {
    Status const status = pair.nodes[0]->status();
    Texts resources = plan.serving;
    resources.insert(resources.begin(), plan.data.resource);
    for (std::string const& resource : resources) {
        ResourceReport const report = report_in(status, resource);
        has_failed = report.state == ResourceState::failed;
        if (report.state != ResourceState::online)
            return fmt::format("{} {}{}{}", resource, has_failed ? "has failed" : "is not online",
                               report.message.empty() ? "" : ": ", report.message);
    }
    return {};
}

void await_serving(MachinePair& pair, DataAddition const& plan) {
    pair.await(plan.timeout, [&] {
        bool has_failed = false;
        std::string obstacle = obstacle_to_serving(pair, plan, has_failed);
        if (has_failed) throw Stop{exit_failed, obstacle};
        return obstacle;
    });
}

void copy_early(MachinePair& pair, DataAddition const& plan) {
    for (auto const& node : pair.nodes)
        if (!node->perform(LookAtData{plan.data.place}).more().disk.empty()) node->perform(YieldDataDisk{plan.data.place});
    for (int pass = 0; pass < most_early_passes; ++pass)
        if (pair.node(plan.source).perform(PrepareData{plan.data.place}) < few_changed_bytes) break;
}

// The group may have moved, and may have taken writes on either node.
void take_data_out(MachinePair& pair, DataAddition const& plan) {
    DataPlace const& place = plan.data.place;
    auto const facts_on = [&place](Machine& node) { return node.perform(LookAtData{place}); };
    stop_data(pair, plan.data.resource, plan.timeout);
    // The cluster refuses this move if the first node's copy is outdated. The data then stays where it is.
    pair.attempt([&] { bring_group_to(pair, plan.group, plan.source); });
    std::string node = owner_of_data(pair, plan.group);
    DataFacts const here = facts_on(pair.node(node));
    DataFacts const there = facts_on(node_other_than(pair, node));
    bool const must_copy = own_directories_are_old(here, there);
    bool const is_there = must_copy ? there.has_files && !here.has_files : there.prepared && !here.prepared;
    if (is_there) node = node_other_than(pair, node).name;
    bring_group_to(pair, plan.group, node);
    if (must_copy) {
        pair.node(node).on_undo(DiscardCopyBack{place});
        put_data_back(pair, node, place);
    }
    std::string const active = pair.nodes[0]->configuration();
    activate(pair, value_or_stop(editing::with_removal(active, plan.data.resource, editing::Dependents::keep)).xml, active);
}

void stop_and_put_back(MachinePair& pair, DataHandBack const& plan) {
    for (HandedData const& each : plan.directories) stop_data(pair, each.resource, plan.timeout);
    if (owner_of_data(pair, plan.group) != plan.owner) throw Stop{exit_failed, "the group has just moved. Repeat the command"};
    for (HandedData const& each : plan.directories) put_data_back(pair, plan.owner, each.place);
}

bool has_any_unit(MachinePair& pair, Texts const& units) {
    auto const spec = parse_config(pair.nodes[0]->configuration(), "", Standing::counts).spec;
    return !spec || std::ranges::any_of(units, [&](std::string const& unit) { return ops::manages_server(*spec, {.unit = unit}); });
}

void release_data_users(MachinePair& pair, DataHandBack const& plan) {
    bring_group_to(pair, plan.group, plan.owner);
    restart_data_users(pair, plan.serving);
    start_released_programs(pair, plan.owner, plan.units, plan.containers);
    for (std::string const& unit : plan.job_units) pair.node(plan.owner).perform(ReleaseJobs{unit});
}

// A oneshot unit ends without a failure. Any other may still fail soon after its start.
std::string obstacle_to_units(MachinePair& pair, Machine& holder, Texts const& units) {
    std::string obstacle;
    Texts lasting;
    for (std::string const& unit : units) {
        std::string const why = pair.obstacle_to([&] {
            holder.perform(StartReleasedUnit{unit});
            UnitStates const found = holder.perform(ReadUnits{{unit}});
            if (!found.running.empty() || !found.failed.empty()) lasting.push_back(unit);
        });
        if (obstacle.empty()) obstacle = why;
    }
    if (!obstacle.empty() || lasting.empty()) return obstacle;
    pair.sleep(std::chrono::seconds(1));
    return pair.obstacle_to([&] {
        Texts const running = holder.perform(ReadUnits{lasting}).running;
        for (std::string const& unit : lasting)
            if (std::ranges::count(running, unit) == 0)
                throw Stop{exit_failed,
                           fmt::format("on {1}, {0} has stopped after its start. See 'systemctl status {0}'", unit, holder.name)};
    });
}

std::string obstacle_to_containers(MachinePair& pair, std::string const& holder, std::vector<HandedContainer> containers) {
    std::erase_if(containers, [&pair](HandedContainer const& each) { return is_configured(pair, each.resource); });
    std::string obstacle;
    for (auto const& node : pair.nodes) {
        std::string const why = pair.obstacle_to([&] { node->perform(ReleaseContainers{containers, node->name == holder}); });
        if (node->name == holder)
            obstacle = why;
        else if (!why.empty())
            pair.warn(fmt::format("The containers were not all released: {}.", why));
    }
    return obstacle;
}

}  // namespace

void start_released_programs(MachinePair& pair, std::string const& holder, Texts units,
                             std::optional<std::vector<HandedContainer>> const& containers) {
    // Another command may have added a unit again.
    std::erase_if(units, [&pair](std::string const& unit) { return has_any_unit(pair, {unit}); });
    std::string const of_containers = containers ? obstacle_to_containers(pair, holder, *containers) : "";
    // systemd may drop a request while it reloads.
    for (int attempt = 1;; ++attempt) {
        std::string const obstacle = obstacle_to_units(pair, pair.node(holder), units);
        if (obstacle.empty()) break;
        if (attempt == most_start_attempts) throw Stop{exit_failed, obstacle};
        pair.sleep(std::chrono::seconds(1));
    }
    if (!of_containers.empty()) throw Stop{exit_failed, "the containers did not start: " + of_containers};
}

void withdraw_data(MachinePair& pair, DataAddition const& plan) {
    if (is_configured(pair, plan.data.resource)) take_data_out(pair, plan);
}

Procedure data_addition_procedure(DataAddition const& plan, DataMeans const& means) {
    std::string const& path = plan.data.place.path;
    Procedure procedure{.kind = "add data",
                        .command = plan.command,
                        .plan = pack(plan),
                        .undone = path + " is an ordinary directory, and has all its data."};
    procedure.steps.push_back(
        {"set earlier copies aside", "", "", [=](MachinePair& pair) { retire_data(pair, plan.data, plan.source); }});
    procedure.steps.push_back({"copy the directory", fmt::format("Copy {} on {}, while it is in use.", path, plan.source),
                               "Copying " + path, [=](MachinePair& pair) { copy_early(pair, plan); }});
    std::string const users = listed(plan.serving);
    procedure.steps.push_back(
        {"apply the configuration",
         plan.serving.empty()
             ? fmt::format("Copy the last changes, and mount the copy on {}.", path)
             : fmt::format("Stop {0}, copy the last changes, mount the copy on {1}, and start {0} again.", users, path),
         plan.serving.empty() ? "" : "Restarting " + users,
         [=](MachinePair& pair) {
             if (owner_of_data(pair, plan.group) != plan.source)
                 throw Stop{exit_failed, "the group has just moved. Repeat the command"};
             activate(pair, means.proposed, means.active);
         },
         StepPhase::configure});
    procedure.steps.push_back({"start the group", "", "", [=](MachinePair& pair) { await_serving(pair, plan); }});
    procedure.has_passed_the_point = [=](MachinePair& pair) {
        await_earlier_commands(pair);
        bool has_failed = false;
        return is_configured(pair, plan.data.resource) && obstacle_to_serving(pair, plan, has_failed).empty();
    };
    procedure.way_back.push_back({"hand the directory back", "", "", [=](MachinePair& pair) {
                                      if (is_configured(pair, plan.data.resource)) take_data_out(pair, plan);
                                      restart_data_users(pair, plan.serving);
                                      retire_data(pair, plan.data, plan.source);
                                      mention_partial_copy(pair, plan.data.place);
                                  }});
    return procedure;
}

Procedure data_hand_back_procedure(DataHandBack const& plan, DataMeans const& means) {
    Procedure procedure{.kind = "hand back data",
                        .command = "remove " + plan.name + " --hand-back",
                        .plan = pack(plan),
                        .undone = "The data was not handed back."};
    procedure.steps.push_back({"copy the data",
                               fmt::format("Copy the newest data of {} to an ordinary directory on {}, while it is in use.",
                                           paths_of(plan.directories), plan.owner),
                               "Copying " + paths_of(plan.directories), [=](MachinePair& pair) {
                                   for (HandedData const& each : plan.directories)
                                       pair.node(plan.owner).perform(CopyDataBack{each.place}, DiscardCopyBack{each.place});
                               }});
    procedure.steps.push_back({"replace the directory",
                               "Stop the programs that use the data, copy the last changes, and put the copy in the mount's place. "
                               "The directory that the mount covers is renamed.",
                               "Copying the last changes", [=](MachinePair& pair) { stop_and_put_back(pair, plan); },
                               StepPhase::stop});
    if (plan.directories.empty()) {
        procedure.steps.clear();
        procedure.undone = "The units were not handed back.";
    }
    procedure.steps.push_back({"apply the configuration", fmt::format("Remove from the cluster: {}.", listed(means.removed)), "",
                               [=](MachinePair& pair) { activate(pair, means.proposed, means.active); }, StepPhase::configure});
    procedure.final_steps.push_back(
        {"start the programs",
         plan.units.empty() && plan.containers ? fmt::format("Start the containers on {}, as they were started before.", plan.owner)
         : plan.units.empty()                  ? "Start the group's programs again."
                                               : fmt::format("Enable and start {} on {}.", listed(plan.units), plan.owner),
         "", [=](MachinePair& pair) { release_data_users(pair, plan); }});
    procedure.final_steps.push_back({"set the copies aside", "", "", [=](MachinePair& pair) {
                                         for (HandedData const& each : plan.directories)
                                             if (!is_configured(pair, each.resource)) retire_data(pair, each);
                                     }});
    // Another command may have removed the group before its data was back.
    procedure.has_passed_the_point = [=](MachinePair& pair) {
        await_earlier_commands(pair);
        if (plan.directories.empty() && plan.containers) return owner_of_data(pair, plan.group).empty();
        if (plan.directories.empty()) return !has_any_unit(pair, plan.units);
        return std::ranges::all_of(plan.directories, [&](HandedData const& each) {
            DataFacts const facts = pair.node(plan.owner).perform(LookAtData{each.place});
            return !is_configured(pair, each.resource) && facts.prepared && facts.covered_by.empty();
        });
    };
    procedure.way_back.push_back({"start the group", "", "", [=](MachinePair& pair) { restart_data_users(pair, plan.serving); }});
    return procedure;
}

}  // namespace clusterd::procedures
