// Starts clusterd without groups, takes the groups over, and tests them. See cutover.hpp.
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/setup/model/cutover/cutover.hpp"
#include "clusterd/operations/procedures/machine_steps.hpp"
#include "clusterd/wire/actions/units.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd::procedures {
namespace {

// A server that cannot work often exits just after its start.
constexpr std::chrono::seconds early_failure_time{2};

// For each group, the requests that connect to its open TCP ports.
using OpenPorts = std::map<std::string, std::vector<ConnectTo>>;

// How the groups are batched is known only when the old manager has stopped, so those steps have parts with their own names.
void announce_step(Cutover& cutover, std::string const& step, std::string const& progress) {
    cutover.pair.step = step;
    cutover.pair.say(progress);
}

std::string path_of_secret(importing::SecretFile const& secret) {
    return importing::ImportOptions().secrets_directory + "/" + secret.name;
}

// The commands that remove the firewall rules that this procedure has added, with one argument in each line.
Texts firewall_removals_of(Machine& machine) {
    Texts removals;
    for (JournalEntry const& entry : machine.perform(ReadJournal{}).entries)
        if (entry.inverse.name == RemoveFirewallRule::name)
            removals.push_back(fmt::format("{}", fmt::join(unpack<RemoveFirewallRule>(entry.inverse.body).command, "\n")));
    return removals;
}

void begin_cutover_record(Cutover& cutover) {
    std::vector<std::string> paths{key_path};
    for (PlannedFile const& file : cutover.order.files) paths.push_back(configuration_directory + file.name);
    for (importing::SecretFile const& secret : cutover.imported.secrets) paths.push_back(path_of_secret(secret));

    if (cutover.pair.witness) {
        paths.insert(paths.end(), {cutover.order.place.access.header_file, cutover.order.place.access.ca_file});
        cutover.record.witness_host = cutover.order.stored.witness;
        cutover.record.started_witness = files_on(*cutover.pair.witness, witness_directory).empty();
    }
    for (RecordedNode& node : cutover.record.nodes) {
        node.firewall_removals = firewall_removals_of(cutover.node(node.name));
        for (std::string const& path : paths)
            if (files_on(cutover.node(node.name), path).empty()) node.files.push_back(path);
    }
    for (auto const& node : cutover.pair.nodes)
        node->perform(InstallFile{cutover_record_path, {record_json(cutover.record), true}});
}

void require_installed_units(Cutover const& cutover, GroupSpec const& group) {
    for (ResourceSpec const& resource : group.resources)
        for (std::size_t node = 0; node < 2; ++node) {
            if (resource.type != "service" || !group.possible[node] || !resource.possible[node]) continue;
            Machine& machine = *cutover.pair.nodes[node];
            if (unit_property_on(machine, resource.attributes.at("unit"), "LoadState") != "loaded")
                throw Stop{exit_failed, fmt::format("{} is missing or masked on {}. Install it there",
                                                    resource.attributes.at("unit"), machine.name)};
        }
}

// A port that the kernel has chosen changes with each start.
std::set<int> fixed_ports_on(Machine& node) {
    constexpr int first_dynamic_port = 32768;
    std::set<int> ports;
    for (std::string const& word : split_blanks(run_on(node, {"ss", "-Hltn"}))) {
        auto const port = parse_integer(word.substr(word.rfind(':') + 1));
        if (word.find(':') != std::string::npos && port && *port < first_dynamic_port && *port != link_port)
            ports.insert(static_cast<int>(*port));
    }
    return ports;
}

std::vector<ConnectTo> open_ports_of(Cutover const& cutover, std::string const& group, Machine& owner) {
    std::vector<ConnectTo> open;
    std::set<int> const ports = fixed_ports_on(owner);
    for (ResourceSpec const& resource : in_start_order(cutover.spec, {group}))
        for (std::string const& address : virtual_addresses(resource))
            for (int const port : ports) open.push_back({address, port});
    std::erase_if(open,
                  [&](ConnectTo const& request) { return !cutover.pair.obstacle_to([&] { owner.perform(request); }).empty(); });
    return open;
}

GroupStatus present_state_of(Cutover const& cutover, std::string const& group) {
    Status const status = cutover.pair.nodes[0]->status();
    throw_if_resource_failed(cutover.pair, status);
    auto const found = std::ranges::find(status.groups, group, &GroupStatus::name);
    return found == status.groups.end() ? GroupStatus() : *found;
}

NodeIndex wait_for_owner(Cutover const& cutover, std::string const& group) {
    GroupStatus status;
    cutover.await(cutover.timeout, [&] {
        status = present_state_of(cutover, group);
        return status.owner && (status.state == GroupState::online || !status.wanted_online)
                   ? ""
                   : "the group " + group + " did not come online";
    });
    return status.owner.value();
}

// After a failover, the status shows no failure.
void require_owner(Cutover const& cutover, std::string const& group, GroupOwners const& expected) {
    std::string const& owner = cutover.pair.nodes[at(wait_for_owner(cutover, group))]->name;
    bool const kept_apart = std::ranges::any_of(cutover.spec.groups, [](GroupSpec const& each) { return !each.apart.empty(); });
    if (kept_apart || !expected.contains(group) || expected.at(group) == owner) return;
    throw Stop{exit_failed, fmt::format("the group {} did not start on {}. 'journalctl -u clusterd' there shows why", group,
                                        expected.at(group))};
}

void require_open_ports(Cutover const& cutover, std::string const& group, std::vector<ConnectTo> const& ports, Duration limit) {
    for (ConnectTo const& request : ports)
        cutover.await(limit, [&]() -> std::string {
            Machine& owner = *cutover.pair.nodes[at(wait_for_owner(cutover, group))];
            if (cutover.pair.obstacle_to([&] { owner.perform(request); }).empty()) return {};
            return fmt::format("port {} of {} was open under {}, but is closed with the group {} on {}", request.port, request.host,
                               cutover.old->name(), group, owner.name);
        });
}

std::string failing_check_on(Cutover const& cutover, std::string const& group, NodeIndex node) {
    GroupStatus const status = present_state_of(cutover, group);
    for (GroupCheckStatus const& check : status.checks)
        if (check.weight > 0 && check.nodes[at(node)].value_or(GroupCheckReport()).state != CheckState::passing)
            return fmt::format("the check {} does not pass on {}. If that is normal for the standby, add --no-test", check.label,
                               cutover.pair.nodes[at(node)]->name);
    return {};
}

void move_for_test(Cutover const& cutover, std::string const& group, NodeIndex target) {
    std::string const& node = cutover.pair.nodes[at(target)]->name;
    // A move is refused until the target's replicas are current.
    cutover.await(std::chrono::seconds(30), [&]() -> std::string {
        auto const failure = cutover.pair.attempt([&] { send_group(cutover, group, node); });
        cutover.pair.sleep(early_failure_time);
        if (wait_for_owner(cutover, group) == target) return {};
        if (failure && failure->code == exit_refused) return failure->message + ". --no-test omits this step";
        throw Stop{exit_failed, failure ? failure->message : "the group did not stay on " + node};
    });
}

void test_move_of(Cutover& cutover, GroupSpec const& group, std::vector<ConnectTo> const& ports) {
    auto const runs_anywhere = [](auto const& each) { return each.possible[0] && each.possible[1]; };
    if (!runs_anywhere(group) || !std::ranges::all_of(group.resources, runs_anywhere) ||
        !(group.with + group.follows_replica).empty())
        return cutover.pair.say("The group " + group.name + " cannot move by itself, so no move is tested.");
    NodeIndex const home = wait_for_owner(cutover, group.name);
    announce_step(cutover, "test a move of " + group.name, "Testing a move of " + group.name);
    cutover.await(std::chrono::seconds(15), [&] { return failing_check_on(cutover, group.name, other(home)); });
    move_for_test(cutover, group.name, other(home));
    // The port may belong to a program that has nothing to do with the group.
    std::string const closed =
        cutover.pair.obstacle_to([&] { require_open_ports(cutover, group.name, ports, std::chrono::seconds(3)); });
    if (!closed.empty()) cutover.order.warnings.push_back("In the test, " + closed + ".");
    move_for_test(cutover, group.name, home);
    require_open_ports(cutover, group.name, ports, std::chrono::seconds(30));
}

void block_old_manager(Cutover const& cutover) {
    std::string const drop_in = fmt::format(
        "# clusterd runs this pair. 'clusterctl setup --undo' goes back.\n[Unit]\nConditionPathExists=!{}\n", cutover_record_path);
    for (RecordedNode const& node : cutover.record.nodes) {
        Machine& machine = cutover.node(node.name);
        for (std::string const& unit : node.units) write_on(machine, blocking_drop_in(unit), drop_in, false);
        for (std::string const& unit : node.enabled_units) run_on(machine, {"systemctl", "disable", "--no-reload", "--", unit});
        run_on(machine, {"systemctl", "daemon-reload"});
    }
}

void start_idle_pair(Cutover& cutover) {
    MachinePair& pair = cutover.pair;
    if (pair.witness) cutover.record.witness_firewall_removals = firewall_removals_of(*pair.witness);
    cutover.record.vote_uuid = cutover.order.vote_uuid;
    store_cutover_record(cutover);
    for (auto const& node : pair.nodes)
        for (importing::SecretFile const& secret : cutover.imported.secrets)
            node->perform(InstallFile{path_of_secret(secret), {secret.content, true}});
    guard_lone_undo(pair, cutover.order);
    start_daemons(pair);
    cutover.await(std::chrono::minutes(2) + 4 * cutover.order.permit, [&] { return obstacle_to_pair(pair, cutover.order.vote); });
}

void stop_old_manager(Cutover& cutover, OpenPorts& ports) {
    for (auto const& [group, node] : old_owners(cutover)) ports[group] = open_ports_of(cutover, group, cutover.node(node));
    // From here on, a helper cannot know what runs on the other node.
    hold_journals(cutover.pair);
    for (auto const& node : cutover.pair.nodes) node->perform(ChangeUnits{UnitChange::enable, {daemon_unit}});
    cutover.old->suspend();
    store_cutover_record(cutover);
    block_old_manager(cutover);
    cutover.old->stop_daemons();
}

std::string takeover_description(Cutover const& cutover) {
    if (cutover.record.stops_itself)
        return "Start the groups under clusterd. With this configuration, " + cutover.old->name() +
               " must first stop all resources itself, so CLIENTS WAIT FOR SEVERAL SECONDS.";
    return std::string("Take each group over on its present node.") +
           (cutover.record.manager == "pacemaker" ? " Its resources restart once." : "");
}

void take_groups_over(Cutover& cutover, OpenPorts const& ports) {
    GroupOwners owners = old_owners(cutover);
    for (GroupSpec const& group : cutover.spec.groups)
        if (!(group.with + group.follows_replica).empty()) owners.erase(group.name);
    std::string const in_place = with_owners(cutover.record.configuration, owners);
    GroupNames taken;
    for (GroupNames const& batch :
         cutover.record.stops_itself ? std::vector{names_of_groups(cutover.spec)} : handover_batches(cutover.spec)) {
        announce_step(cutover, fmt::format("take over {}", fmt::join(batch, ", ")),
                      fmt::format("Taking over {}", fmt::join(batch, ", ")));
        taken.insert(batch.begin(), batch.end());
        cutover.old->release(batch);
        apply_stage(cutover, with_only_groups(in_place, taken));
        for (std::string const& group : batch) require_owner(cutover, group, owners);
    }
    cutover.pair.step = "test the services";
    cutover.pair.sleep(early_failure_time);
    for (std::string const& group : taken) require_owner(cutover, group, owners);
    for (auto const& [group, open] : ports) require_open_ports(cutover, group, open, std::chrono::seconds(30));
}

void activate_final_configuration(Cutover& cutover) {
    apply_stage(cutover, cutover.record.configuration);
    for (GroupSpec const& group : cutover.spec.groups) wait_for_owner(cutover, group.name);
    for (auto const& node : cutover.pair.nodes) write_on(*node, configuration_path, cutover.record.configuration, false);
    note_warnings(cutover.pair.nodes[0]->status(), cutover.order.warnings);
}

}  // namespace

Procedure cutover_procedure(Cutover& cutover) {
    std::string const old = cutover.old->name();
    auto const ports = std::make_shared<OpenPorts>();
    ProcedureSteps steps = founding_steps(cutover.order);
    steps.insert(steps.begin(), {"record the way back", "", "", [&](MachinePair&) { begin_cutover_record(cutover); }});
    steps.push_back({"start the pair", "Enable and start clusterd on both nodes.",
                     "Starting clusterd on both nodes, without groups", [&](MachinePair&) { start_idle_pair(cutover); }});
    auto const check = [&](MachinePair&) {
        for (GroupSpec const& group : cutover.spec.groups) require_installed_units(cutover, group);
    };
    steps.push_back({"check the services", "", "", check});
    steps.push_back({"stop " + old, "Stop and disable " + old + " on both nodes, and block its start. Its configuration stays.",
                     "Stopping " + old + " on both nodes", [&cutover, ports](MachinePair&) { stop_old_manager(cutover, *ports); }});
    steps.push_back(
        {"take over", takeover_description(cutover), "", [&cutover, ports](MachinePair&) { take_groups_over(cutover, *ports); }});
    auto const test = [&cutover, ports](MachinePair&) {
        for (GroupSpec const& group : cutover.spec.groups)
            if (ports->contains(group.name)) test_move_of(cutover, group, ports->at(group.name));
    };
    if (cutover.tests_moves) steps.push_back({"test a move", "Test a move of each group to the other node and back.", "", test});
    steps.push_back({"finish", "", "", [&](MachinePair&) { activate_final_configuration(cutover); }});
    auto const record_end = [&](MachinePair&) {
        cutover.record.finished = true;
        store_cutover_record(cutover);
    };
    return {.kind = cutover_kind,
            .command = "setup --from " + cutover.record.manager,
            .plan = pack(cutover.order.stored),
            .steps = std::move(steps),
            .final_steps = {{"finish", "", "", record_end}},
            .way_back = steps_back_to_old_manager(cutover),
            .starts_open = true,
            .undone = old + " has the services again, and the new cluster is removed."};
}

}  // namespace clusterd::procedures
