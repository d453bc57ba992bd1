// Two step machines on a crude model of a pair with one group. Each task takes a tick, and a record passes only as JSON.
#pragma once

#include "clusterd/features/update/model/plans.hpp"
#include "clusterd/features/update/model/record.hpp"
#include "clusterd/features/update/model/runner.hpp"
#include "config/parse.hpp"

#include <gmock/gmock.h>

#include <map>
#include <utility>

namespace clusterd::ops {

class ModelPair {
public:
    struct Machine {
        std::string name;
        int off_for = 0;  // In ticks of a second.
        int boots = 0;
        Operation record = {};
        std::optional<Runner> runner = {};
        NodeCheck check = {};
        std::optional<std::string> installed_with = {};
    };

    ModelPair() {
        spec = parse_config(
                   "<cluster name='c' version='1'><node name='alpha'><link address='10.0.0.1'/></node>"
                   "<node name='beta'><link address='10.0.0.2'/></node><quorum disk='/dev/q'/>"
                   "<group name='web'><dummy name='app'/></group></cluster>",
                   "f.xml")
                   .spec.value();
        status.nodes[0].name = "alpha";
        status.nodes[1].name = "beta";
        status.quorum.state = QuorumState::ok;
        status.groups.emplace_back().name = "web";
        web().owner = NodeIndex::a;
        web().state = GroupState::online;
        web().resources.emplace_back().name = "app";
        web().resources[0].report.state = ResourceState::online;
    }

    GroupStatus& web() { return status.groups[0]; }
    std::size_t owner() { return at(*web().owner); }
    Operation& record() { return machines[machines[0].off_for > 0 ? 1 : 0].record; }
    bool both_on() const { return machines[0].off_for == 0 && machines[1].off_for == 0; }

    View view(std::size_t node) {
        status.self = static_cast<NodeIndex>(node);
        status.permit = both_on() ? PermitSource::joined : PermitSource::alone;
        for (std::size_t const each : {0U, 1U})
            status.nodes[each].state = machines[each].off_for > 0 ? NodeState::down : NodeState::up;
        std::string const boot = machines[node].name + std::to_string(machines[node].boots);
        return {now,
                status,
                spec,
                [this] { return Readinesses{readiness, readiness}; },
                [] { return std::vector<FailoverRecord>(); },
                boot,
                boot,
                both_on()};
    }

    // Returns the refusal, if there is one.
    std::string begin(char const* verb, Order order = {}) {
        order.wait_ms = 60'000;
        auto const planned = plan_operation(verb, order, view(0));
        if (!planned) return planned.error();
        for (Machine& machine : machines) replace(machine, *planned, false);
        return {};
    }

    void cut_power(std::size_t node, int ticks) {
        machines[node].off_for = ticks;
        ++machines[node].boots;
        reload(node);
    }
    void reload(std::size_t node) { replace(machines[node], machines[node].record, true); }

    void run(int ticks = 200) {
        for (; ticks > 0; --ticks) {
            now.mono = now.mono + std::chrono::seconds(1);
            for (std::size_t const node : {0U, 1U}) tick(node);
        }
    }

    Spec spec;
    Status status;
    Readiness readiness;
    Now now;
    std::array<Machine, 2> machines{{{"alpha"}, {"beta"}}};
    std::vector<std::string> acts;
    std::map<std::string, TaskResult> results;  // By act. Others succeed.
    int reboot_ticks = 5;
    bool pinned = false;
    std::array<bool, 2> has_new_application{};

private:
    static void replace(Machine& machine, Operation const& with, bool inherited) {
        machine.record = *read_operation(operation_json(with));
        machine.runner.emplace(machine.record, inherited);
    }

    void tick(std::size_t node) {
        Machine& machine = machines[node];
        if (machine.off_for > 0 && --machine.off_for > 0) return;
        if (machines[owner()].off_for > 0 && !status.nodes[node].paused && !pinned) web().owner = static_cast<NodeIndex>(node);
        if (both_on() && supersedes(machines[1 - node].record, machine.record)) replace(machine, machines[1 - node].record, false);
        auto const task = machine.runner->advance(view(node));
        if (both_on() && supersedes(machine.record, machines[1 - node].record)) replace(machines[1 - node], machine.record, false);
        if (!task) return;
        std::string const act = std::visit([this, node](auto const& each) { return this->perform(node, each); }, *task);
        if (!act.empty()) acts.push_back(act);
        TaskResult result = results.contains(act) ? results.at(act) : TaskResult{State::done, R"({"groups":[],"postponed":false})"};
        result.check = machine.check;
        result.versions = "the versions of " + machine.name;
        machine.runner->task_ended(now.mono, result);
    }

    std::string perform(std::size_t /*node*/, GiveCommands const& task) {
        Command const& command = task.commands.at(0);
        NodeIndex const named = command.target == "alpha" || command.to == "alpha" ? NodeIndex::a : NodeIndex::b;
        if (command.verb == Verb::hold) {
            pinned = command.on;
            return pinned ? "pin" : "unpin";
        }
        if (command.verb == Verb::online || command.verb == Verb::offline) {
            web().wanted_online = command.verb == Verb::online;
            return web().wanted_online ? "online" : "offline";
        }
        if (command.verb == Verb::move || command.failback) web().owner = named;
        if (command.verb == Verb::move) return "move " + command.to;
        status.nodes[at(named)].paused = command.drain;
        if (command.drain) web().owner = other(named);
        return (command.drain ? "drain " : "resume ") + command.target;
    }
    static std::string perform(std::size_t /*node*/, AskDuty const& task) { return task.duty + "/" + task.verb + " " + task.node; }
    std::string perform(std::size_t /*node*/, Inspect /*task*/) {
        ++readiness.round;
        return {};
    }
    std::string perform(std::size_t node, JobOrder const& task) {
        if (task.kind == StepKind::install) machines[node].installed_with = task.tried_versions;
        if (task.kind == StepKind::survey) return "survey " + machines[node].name;
        if (task.kind == StepKind::provide) return "provide " + machines[node].name;
        if (task.kind == StepKind::stage || task.kind == StepKind::migrate) {
            EXPECT_TRUE(pinned && (owner() == node) == (task.kind == StepKind::migrate));
            has_new_application.at(node) = true;
            return (task.kind == StepKind::stage ? "stage " : "migrate ") + machines[node].name;
        }
        if (task.kind == StepKind::fetch) return "fetch " + machines[node].name;
        if (task.kind != StepKind::install && task.kind != StepKind::reboot) return {};
        if (!tokens_.insert(task.token).second) return {};
        EXPECT_TRUE(both_on() && owner() != node && status.nodes[node].paused && !web().finishing) << "the node is needed";
        if (task.kind == StepKind::reboot) cut_power(node, reboot_ticks);
        return (task.kind == StepKind::reboot ? "reboot " : "install ") + machines[node].name;
    }

    std::set<std::string> tokens_;
};

}  // namespace clusterd::ops
