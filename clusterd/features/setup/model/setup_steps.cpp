#include "clusterd/features/setup/model/setup_steps.hpp"

#include "clusterd/operations/procedures/machine_steps.hpp"
#include "clusterd/operations/procedures/unit_steps.hpp"
#include "clusterd/wire/actions/cluster.hpp"
#include "clusterd/wire/machine_facts.hpp"

namespace clusterd::procedures {

namespace {

void save_set_on_peer(MachinePair& pair, FilesSpec const& set) {
    std::string const order = to_json(machine::ProposalOrder{.sets = {{.path = set.path}}});
    pair.nodes[1]->perform(SaveTree{set.path, pair.nodes[0]->perform(ProposeFiles{order})});
}

bool first_group_is_ready(Status const& status, FirstGroup const& group) {
    if (status.groups.empty() || status.groups.front().state != GroupState::online) return false;
    return !group.has_health_check || std::ranges::any_of(status.groups.front().resources, [](ResourceStatus const& each) {
        return each.report.health == Health::ok;
    });
}

void await_first_group(MachinePair& pair, NewPair const& order, FirstGroup const& group) {
    pair.await(std::chrono::seconds(60) + 4 * order.permit, [&] {
        std::string obstacle = obstacle_to_pair(pair, order.vote);
        for (auto const& node : pair.nodes) {
            Status status;
            if (auto const failure = pair.attempt([&] { status = node->status(); })) return failure->message;
            throw_if_resource_failed(pair, status);
            if (!first_group_is_ready(status, group)) obstacle = node->name + " reports: " + worst_finding(status);
        }
        return obstacle.empty() ? obstacle : "the pair is not ready; " + obstacle;
    });
}

ProcedureStep releasing_step(NewPair const& order, FirstGroup const& group) {
    Texts units = group.units[0];
    for (std::string const& unit : group.units[1])
        if (std::ranges::count(units, unit) == 0) units.push_back(unit);
    auto const release = [&](MachinePair& pair) {
        if (group.ran_on_both) guard_lone_undo(pair, order);
        // Disabling is slow, and does not make the clients wait.
        for (std::size_t const node : {1U, 0U}) disable_units(*pair.nodes[node], group.units[node]);
        for (std::size_t const node : {1U, 0U}) stop_units(*pair.nodes[node], group.units[node]);
    };
    return {"stop and disable the service",
            fmt::format("Stop {} on both nodes. From then on, only the cluster starts the service.", fmt::join(units, ", ")),
            "Stopping the service on both nodes", release};
}

ProcedureStep testing_step(NewPair& order, FirstGroup& group) {
    bool const takeover = group.test == SetupTest::takeover;
    auto const test = [&order, &group, takeover](MachinePair& pair) {
        NodeIndex const owner = pair.nodes[0]->status().groups.at(0).owner.value_or(NodeIndex::a);
        // Setup has opened only the cluster's own ports, and the drill's client could not pass the firewalls.
        if (pair.opened_ports && group.has_health_check &&
            pair.attempt([&] { pair.nodes[at(other(owner))]->perform(group.client); }))
            return order.warnings.push_back(
                fmt::format("No failover was tested, because port {} is closed for the other node. Open it in both firewalls, and "
                            "run 'clusterctl drill {}'.",
                            group.client.port, group.name));
        pair.nodes[at(owner)]->perform(StartDrill{group.name, takeover}, StopDrill{});
        pair.await(std::chrono::minutes(15), [&] {
            // The drill itself would only time out, without a cause, if the service cannot start on the other node.
            throw_if_resource_failed(pair, pair.nodes[at(other(owner))]->status());
            group.measured = pair.nodes[at(owner)]->perform(PollDrill{}).result;
            return group.measured ? "" : "the test has not ended";
        });
        await_first_group(pair, order, group);
    };
    Texts const& nodes = order.stored.nodes;
    if (takeover)
        return {
            "test a failover",
            fmt::format("Test a failover: freeze clusterd on {} until {} takes over, and move the group back.", nodes[0], nodes[1]),
            "Testing a failover", test};
    return {"test a move", fmt::format("Test a move of the group to {} and back. No node is powered off.", nodes[1]),
            "Testing a move", test};
}

void keep_daemons(MachinePair& pair) {
    for (UnitChange const change : {UnitChange::enable, UnitChange::start})
        for (auto const& node : pair.nodes) node->perform(ChangeUnits{change, {daemon_unit}});
}

// An operator has then put the half-made pair into service, and an undo would delete it.
bool daemons_were_enabled_by_hand(MachinePair& pair) {
    Texts enabled;
    for (auto const& node : pair.nodes)
        if (!node->is_lost() && !node->perform(ReadUnits{{daemon_unit}}).enabled.empty() &&
            !files_on(*node, configuration_path).empty())
            enabled.push_back(node->name);
    if (enabled.size() != 1) return !enabled.empty();
    // The runner forgets the journal if the other node was reinstalled since.
    Machine& peer = *pair.nodes[pair.nodes[0]->name == enabled[0] ? 1 : 0];
    if (!peer.is_lost() && peer.perform(ReadJournal{}).empty()) return true;
    throw Stop{
        exit_refused,
        "clusterd was enabled by hand on " + enabled[0] +
            ". To keep that cluster, enable it on both nodes. To let setup delete it, run 'systemctl disable --now clusterd'"};
}

}  // namespace

Procedure setup_procedure(NewPair& order, FirstGroup& group) {
    ProcedureSteps steps = founding_steps(order);
    if (!group.units[0].empty()) steps.push_back(releasing_step(order, group));
    auto const save = [&](MachinePair& pair) {
        for (FilesSpec const& set : group.unequal_sets) save_set_on_peer(pair, set);
    };
    if (!group.unequal_sets.empty()) steps.push_back({"save the service's files", "", "", save});
    auto const start = [&](MachinePair& pair) {
        if (!group.ran_on_both) guard_lone_undo(pair, order);
        start_daemons(pair);
        await_first_group(pair, order, group);
    };
    steps.push_back({"start the pair", "Enable and start clusterd on both nodes.", "Starting clusterd on both nodes", start});
    auto const copy = [&](MachinePair& pair) {
        for (FilesSpec const& set : group.unequal_sets) {
            // The push also replaces what was edited on the peer while the pair started.
            save_set_on_peer(pair, set);
            // The undo stops the daemon before it restores the tree, so that the tree is not copied back.
            pair.nodes[1]->on_undo(StopDaemon{});
            pair.say("Copying " + set.path + " to " + pair.nodes[1]->name);
            pair.nodes[0]->perform(PushFiles{set.name, pair.nodes[0]->name});
        }
    };
    if (!group.copy_description.empty()) steps.push_back({"copy the service's files", group.copy_description, "", copy});
    // The warnings are taken before the test, because a node that was frozen warns about delays for a moment afterwards.
    auto const compare = [&](MachinePair& pair) {
        pair.nodes[0]->perform(CompareNodes{});
        await_first_group(pair, order, group);
        note_warnings(pair.nodes[0]->status(), order.warnings);
    };
    steps.push_back({"check the pair", "", "", compare});
    if (group.test != SetupTest::none) steps.push_back(testing_step(order, group));
    return {.kind = setup_kind,
            .command = "setup",
            .plan = pack(order.stored),
            .steps = std::move(steps),
            .final_steps = {{"finish", "", "", keep_daemons}},
            .has_passed_the_point = daemons_were_enabled_by_hand,
            .starts_open = true,
            .undone = order.overwrite ? "All changes except --overwrite were undone." : "All changes were undone."};
}

}  // namespace clusterd::procedures
