// Gives the services back to the old manager, and removes the cluster. See cutover.hpp.
#include "clusterd/core/model/text.hpp"
#include "clusterd/programs/clusterctl/cutover/cutover.hpp"
#include "clusterd/programs/clusterctl/cutover/node_actions.hpp"
#include "clusterd/programs/clusterctl/setup/replacement.hpp"
#include "clusterd/programs/clusterctl/setup/system_tools.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd::tool::setup {
namespace {

bool old_manager_is_blocked(Cutover const& cutover) {
    return std::ranges::all_of(cutover.record.nodes, [&](RecordedNode const& node) {
        Machine& machine = cutover.node(node.name);
        std::string const state = unit_property_on(machine, node.units.back(), "ActiveState");
        return (state == "inactive" || state == "failed") && !files_on(machine, blocking_drop_in(node.units.back())).empty();
    });
}

bool daemons_form_pair(Cutover const& cutover) {
    for (auto const& node : cutover.session.nodes)
        if (!unit_property_on(*node, "clusterd.service", "ActiveState").starts_with("activ")) return false;
    return failure_in(cutover, [&] { wait_out(std::chrono::seconds(30), [&] { return obstacle_to_pair(cutover); }); }).empty();
}

// Waits until both nodes report these groups as offline, or with `gone`, not at all.
void confirm_on_both_nodes(Cutover const& cutover, GroupNames const& groups, bool gone) {
    wait_out(cutover.options.timeout, [&]() -> std::string {
        for (auto const& node : cutover.session.nodes) {
            Status const status = read_node_status(*node);
            for (GroupStatus const& group : status.groups)
                if (groups.contains(group.name) && (gone || group.state != GroupState::offline))
                    return fmt::format("{0} has not confirmed the stop of {1}. See 'clusterctl why {1}'", node->name, group.name);
        }
        return {};
    });
}

// An interrupted command may still be adding a group. A change of the text makes the daemon refuse that command.
RunningCluster seal_configuration(Cutover const& cutover) {
    std::optional<RunningCluster> running;
    auto const seal = [&] {
        running = read_running_cluster(*cutover.session.nodes[0]);
        std::string const active = running->xml;
        // A hook could stop the service. keepalived runs the same scripts when it starts.
        if (cutover.record.manager == "keepalived") running->xml = without_hooks(active);
        running->xml += "<!-- The cut-over is being undone. -->\n";
        apply_stage(cutover, running->xml, active);
    };
    wait_out(std::chrono::seconds(30), [&] { return failure_in(cutover, seal); });
    return std::move(running).value();
}

// If the daemons accept no new configuration, for example on a full disk, the rest is left to remove_daemons().
void give_groups_up(Cutover& cutover) {
    bool const may_bridge = old_manager_is_blocked(cutover);
    RunningCluster running;
    if (!failure_in(cutover, [&] { running = seal_configuration(cutover); }).empty()) return;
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
        if (!failure_in(cutover, [&] { apply_stage(cutover, with_only_groups(running.xml, remaining)); }).empty()) return;
        confirm_on_both_nodes(cutover, batch, true);
        if (may_bridge && one_by_one) cutover.old->bridge(batch);
    }
    if (may_bridge && !one_by_one)
        for (GroupNames const& batch : handover_batches(cutover.spec)) cutover.old->bridge(batch);
}

void remove_daemons(Cutover const& cutover) {
    for (auto const& node : cutover.session.nodes) run_on(*node, {"systemctl", "disable", "--no-reload", "clusterd.service"});
    for (auto const& node : cutover.session.nodes) run_on(*node, {"systemctl", "stop", "clusterd.service"});
    // The unit ignores the result of its own clean-up, which fails if a process, mount or address is left.
    for (auto const& node : cutover.session.nodes) run_on(*node, {"/usr/sbin/clusterd", "--node", node->name, "--clean-up"});
    for (auto const& node : cutover.session.nodes) {
        try_on(*node, {"systemctl", "reset-failed", "clusterd.service"});
        erase_daemon_on(*node);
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

void leave_third_vote(Cutover const& cutover) {
    Session& session = cutover.session;
    if (cutover.record.witness_host.empty()) return erase_vote(cutover.spec, cutover.record.vote_uuid);
    // The name on the witness may belong to another pair by now.
    if (vote_uuid_of(cutover.spec) != cutover.record.vote_uuid) return;
    if (!session.witness) session.witness = connect_to(cutover.record.witness_host, session.connect_options, session.dialog);
    run_on(*session.witness, {"clusterctl", "witness", "remove", cutover.spec.cluster, "--yes"});
    // The witness refuses this while it serves other pairs.
    if (cutover.record.started_witness && try_on(*session.witness, {"clusterctl", "witness", "erase", "--yes"}))
        run_on(*session.witness, {"rm", "-rf", "/var/lib/clusterd-witness"});
    remove_firewall_rules(*session.witness, cutover.record.witness_firewall_removals);
    session.witness->call({.action = Action::keep});
}

}  // namespace

void hand_back(Cutover& cutover) {
    Session& session = cutover.session;
    announce_step(cutover, "stop clusterd", "Stopping the groups and clusterd on both nodes");
    // A full disk must not prevent the way back.
    if (std::exchange(cutover.record.finished, false)) failure_in(cutover, [&] { store_cutover_record(cutover); });
    // Without a pair, each daemon stops its resources when it exits, and only the old manager starts them.
    if (daemons_form_pair(cutover)) give_groups_up(cutover);
    remove_daemons(cutover);

    announce_step(cutover, "start " + cutover.old->name(), "Starting " + cutover.old->name() + " on both nodes");
    unblock_old_manager(cutover);
    cutover.old->resume();

    session.step = "remove the cluster's files";
    if (std::string const failure = failure_in(cutover, [&] { leave_third_vote(cutover); }); !failure.empty())
        session.dialog.say("The third vote may still hold this cluster's data, so the next setup may need --overwrite: " + failure,
                           "Warning: ", Tone::warn);
    for (std::size_t const node : {1U, 0U}) {
        remove_firewall_rules(*session.nodes[node], cutover.record.nodes[node].firewall_removals);
        remove_on(*session.nodes[node], cutover.record.nodes[node].files);
        remove_on(*session.nodes[node], {cutover_record_path});
        session.nodes[node]->call({.action = Action::keep});
    }
}

}  // namespace clusterd::tool::setup
