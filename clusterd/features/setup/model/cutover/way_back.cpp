// Gives the services back to the old manager, and removes the cluster. See cutover.hpp.
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/setup/model/cutover/cutover.hpp"
#include "clusterd/operations/procedures/machine_steps.hpp"
#include "config/file_sets.hpp"
#include "config/parse.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::procedures {
namespace {

bool old_manager_is_blocked(Cutover const& cutover) {
    return std::ranges::all_of(cutover.record.nodes, [&](RecordedNode const& node) {
        Machine& machine = cutover.node(node.name);
        std::string const state = unit_property_on(machine, node.units.back(), "ActiveState");
        return (state == "inactive" || state == "failed") && !files_on(machine, blocking_drop_in(node.units.back())).empty();
    });
}

bool daemons_form_pair(Cutover const& cutover) {
    for (auto const& node : cutover.pair.nodes)
        if (!unit_property_on(*node, "clusterd.service", "ActiveState").starts_with("activ")) return false;
    return cutover.pair
        .obstacle_to([&] { cutover.await(std::chrono::seconds(30), [&] { return obstacle_to_pair(cutover.pair); }); })
        .empty();
}

// Waits until both nodes report these groups as offline, or with `gone`, not at all.
void confirm_on_both_nodes(Cutover const& cutover, GroupNames const& groups, bool gone) {
    cutover.await(cutover.timeout, [&]() -> std::string {
        for (auto const& node : cutover.pair.nodes) {
            Status const status = node->status();
            for (GroupStatus const& group : status.groups)
                if (groups.contains(group.name) && (gone || group.state != GroupState::offline))
                    return fmt::format("{0} has not confirmed the stop of {1}. See 'clusterctl why {1}'", node->name, group.name);
        }
        return {};
    });
}

struct SealedConfiguration {
    std::string xml;
    Spec spec;
};

// An interrupted command may still be adding a group. A change of the text makes the daemon refuse that command.
SealedConfiguration seal_configuration(Cutover const& cutover) {
    SealedConfiguration sealed;
    auto const seal = [&] {
        std::string const active = cutover.pair.nodes[0]->configuration();
        sealed.spec = parse_config(active, "the active configuration", Standing::counts).spec.value();
        // A hook could stop the service. keepalived runs the same scripts when it starts.
        sealed.xml =
            (cutover.record.manager == "keepalived" ? without_hooks(active) : active) + "<!-- The cut-over is being undone. -->\n";
        apply_stage(cutover, sealed.xml, active);
    };
    cutover.await(std::chrono::seconds(30), [&] { return cutover.pair.obstacle_to(seal); });
    return sealed;
}

Texts mount_points_of(Spec const& spec, GroupNames const& groups) {
    Texts points;
    for (ResourceSpec const& resource : in_start_order(spec, groups))
        if (resource.type == "filesystem") points.push_back(plain_path(resource.attributes.at("mount")));
    return points;
}

// The old manager's agent would take a seal for its mounted filesystem.
bool unseal_mount_points(Cutover const& cutover, Texts const& except) {
    bool are_open = true;
    for (auto const& node : cutover.pair.nodes)
        if (auto const failure = cutover.pair.attempt([&] { node->perform(UnsealMountPoints{except}); })) {
            cutover.pair.warn(fmt::format("A mount point on {} may still be sealed: {}", node->name, failure->message));
            are_open = false;
        }
    return are_open;
}

// If the daemons accept no new configuration, for example on a full disk, the rest is left to remove_daemons().
void give_groups_up(Cutover& cutover) {
    bool const may_bridge = old_manager_is_blocked(cutover);
    SealedConfiguration running;
    if (!cutover.pair.obstacle_to([&] { running = seal_configuration(cutover); }).empty()) return;
    cutover.old->prepare_return();
    // After an edit, any group could have a resource that another group had at the cut-over.
    bool const one_by_one = running.spec.groups == cutover.spec.groups;
    GroupNames remaining = names_of_groups(running.spec);
    for (GroupNames const& batch : one_by_one ? handover_batches(running.spec) : std::vector<GroupNames>{remaining}) {
        for (std::string const& group : in_stop_order(running.spec, batch)) {
            send_group(cutover, group, "");
            remaining.erase(group);
        }
        confirm_on_both_nodes(cutover, batch, false);
        if (!cutover.pair.obstacle_to([&] { apply_stage(cutover, with_only_groups(running.xml, remaining)); }).empty()) return;
        confirm_on_both_nodes(cutover, batch, true);
        bool const has_mounts = !mount_points_of(running.spec, batch).empty();
        if (has_mounts && !unseal_mount_points(cutover, mount_points_of(running.spec, remaining))) return;
        if (may_bridge && one_by_one) cutover.old->bridge(batch);
    }
    if (may_bridge && !one_by_one)
        for (GroupNames const& batch : handover_batches(cutover.spec)) cutover.old->bridge(batch);
}

void remove_daemons(Cutover const& cutover) {
    for (auto const& node : cutover.pair.nodes) run_on(*node, {"systemctl", "disable", "--no-reload", "clusterd.service"});
    for (auto const& node : cutover.pair.nodes) run_on(*node, {"systemctl", "stop", "clusterd.service"});
    // The unit ignores the result of its own clean-up, which fails if a process, mount or address is left.
    for (auto const& node : cutover.pair.nodes) run_on(*node, {"/usr/sbin/clusterd", "--node", node->name, "--clean-up"});
    unseal_mount_points(cutover, {});
    for (auto const& node : cutover.pair.nodes) {
        // Without this file, clusterd cannot start the groups from an empty state.
        remove_on(*node, {configuration_path});
        node->perform(EraseState{});
    }
}

void unblock_old_manager(Cutover const& cutover) {
    for (RecordedNode const& node : cutover.record.nodes) {
        Machine& machine = cutover.node(node.name);
        for (std::string const& unit : node.units) remove_on(machine, {blocking_drop_in(unit)});
        for (std::string const& unit : node.enabled_units) run_on(machine, {"systemctl", "enable", "--no-reload", "--", unit});
        run_on(machine, {"systemctl", "daemon-reload"});
    }
}

void remove_firewall_rules(Machine& machine, Texts const& removals) {
    for (std::string const& removal : removals) {
        auto const words = split_lines(removal);
        machine.perform(RemoveFirewallRule{Texts(words.begin(), words.end())});
    }
}

void leave_third_vote(Cutover const& cutover) {
    CutoverRecord const& record = cutover.record;
    if (!cutover.spec.quorum_disk) return;
    VotePlace const place{*cutover.spec.quorum_disk, cutover.spec.witness};
    if (record.witness_host.empty()) cutover.pair.nodes[0]->perform(EraseVote{place, record.vote_uuid});
    // The name on the witness may belong to another pair by now.
    if (record.witness_host.empty() || cutover.pair.nodes[0]->perform(ReadVote{place}) != record.vote_uuid) return;
    cutover.reach_witness(record.witness_host);
    cutover.pair.witness->perform(LeaveWitness{cutover.spec.cluster, record.started_witness});
    remove_firewall_rules(*cutover.pair.witness, record.witness_firewall_removals);
}

void remove_files_of_cluster(Cutover const& cutover) {
    if (auto const failure = cutover.pair.attempt([&] { leave_third_vote(cutover); }))
        cutover.pair.warn("The third vote may still hold this cluster's data, so the next setup may need --overwrite: " +
                          failure->message);
    for (std::size_t const node : {1U, 0U}) {
        remove_firewall_rules(*cutover.pair.nodes[node], cutover.record.nodes[node].firewall_removals);
        remove_on(*cutover.pair.nodes[node], cutover.record.nodes[node].files);
        remove_on(*cutover.pair.nodes[node], {cutover_record_path});
    }
}

}  // namespace

void require_way_back(Cutover const& cutover) {
    for (RecordedNode const& node : cutover.record.nodes)
        if (unit_property_on(cutover.node(node.name), node.units.back(), "LoadState") != "loaded")
            throw Stop{exit_refused,
                       fmt::format("{} is missing or masked on {}. Install and configure it first", node.units.back(), node.name)};
    Status status;
    cutover.pair.attempt([&] { status = cutover.pair.nodes[0]->status(); });
    for (GroupStatus const& group : status.groups)
        if (group.maintenance_until != 0)
            throw Stop{exit_refused,
                       fmt::format("the group {0} is in maintenance. Run 'clusterctl maintenance off {0}' first", group.name)};
}

ProcedureSteps steps_back_to_old_manager(Cutover& cutover) {
    auto const stop = [&](MachinePair& pair) {
        require_way_back(cutover);
        // A full disk must not prevent the way back.
        if (std::exchange(cutover.record.finished, false)) pair.attempt([&] { store_cutover_record(cutover); });
        // Without a pair, each daemon stops its resources when it exits, and only the old manager starts them.
        if (daemons_form_pair(cutover)) give_groups_up(cutover);
        remove_daemons(cutover);
    };
    auto const start = [&](MachinePair&) {
        unblock_old_manager(cutover);
        cutover.old->resume();
    };
    std::string const old = cutover.old->name();
    return {{"stop clusterd", "Stop clusterd on both nodes.", "Stopping the groups and clusterd on both nodes", stop},
            {"start " + old, "Give the services back to " + old + ".", "Starting " + old + " on both nodes", start}};
}

Procedure cutover_undo_procedure(Cutover& cutover) {
    ProcedureSteps steps = steps_back_to_old_manager(cutover);
    steps.push_back({"remove the cluster's files",
                     "Delete the configuration, key and history of the cluster " + cutover.spec.cluster + ".", "",
                     [&](MachinePair&) { remove_files_of_cluster(cutover); }});
    std::vector<RecordedNode> const& nodes = cutover.record.nodes;
    return {.kind = cutover_undo_kind,
            .command = "setup --undo",
            .plan = pack(StoredSetup{cutover.spec.cluster, {nodes[0].name, nodes[1].name}, {nodes[0].host, nodes[1].host}}),
            .final_steps = std::move(steps),
            .has_own_record = true};
}

}  // namespace clusterd::procedures
