// Starts clusterd without groups, takes the groups over, and tests them. See cutover.hpp.
#include "clusterd/core/model/text.hpp"
#include "clusterd/programs/clusterctl/cutover/cutover.hpp"
#include "clusterd/programs/clusterctl/cutover/node_actions.hpp"
#include "clusterd/programs/clusterctl/setup/inspection.hpp"
#include "clusterd/programs/clusterctl/setup/replacement.hpp"
#include "clusterd/programs/clusterctl/setup/system_tools.hpp"
#include "clusterd/wire/key.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd::tool::setup {
namespace {

// A server that cannot work often exits just after its start.
constexpr std::chrono::seconds early_failure_time{2};

// For each group, the requests that connect to its open TCP ports.
using OpenPorts = std::map<std::string, std::vector<Request>>;

std::string path_of_secret(importing::SecretFile const& secret) {
    return importing::ImportOptions().secrets_directory + "/" + secret.name;
}

void require_free_path(Session const& session, importing::SecretFile const& secret) {
    std::string const path = path_of_secret(secret);
    for (auto const& node : session.nodes)
        if (!files_on(*node, path).empty() && read_on(*node, path) != secret.content)
            throw Stop{exit_refused, fmt::format("{} already exists on {} with other content. Rename that file", path, node->name)};
}

void begin_cutover_record(Cutover& cutover) {
    Session& session = cutover.session;
    std::vector<std::string> paths{key_path};
    for (PlannedFile const& file : session.plan.files) paths.push_back(configuration_directory + file.name);
    for (importing::SecretFile const& secret : cutover.imported.secrets) paths.push_back(path_of_secret(secret));
    for (importing::SecretFile const& secret : cutover.imported.secrets) require_free_path(session, secret);
    if (session.witness) {
        paths.insert(paths.end(), {session.plan.access.header_file, session.plan.access.ca_file});
        cutover.record.witness_host = session.answers.witness;
        cutover.record.started_witness = !try_on(*session.witness, {"test", "-e", "/var/lib/clusterd-witness"});
    }
    for (RecordedNode& node : cutover.record.nodes) {
        node.firewall_removals = firewall_removals_of(cutover.node(node.name));
        for (std::string const& path : paths)
            if (files_on(cutover.node(node.name), path).empty()) node.files.push_back(path);
    }
    for (auto const& node : session.nodes)
        node->call({.action = Action::install_file,
                    .target = cutover_record_path,
                    .content = encode_content(record_json(cutover.record)),
                    .flag = true});
}

void require_working_vote(Cutover const& cutover) {
    wait_out(std::chrono::minutes(1), [&]() -> std::string {
        for (auto const& node : cutover.session.nodes)
            if (!vote_works(read_node_status(*node), cutover.session.plan.vote))
                return "the third vote does not work on " + node->name + ". 'journalctl -u clusterd' shows why";
        return {};
    });
}

void require_installed_units(Cutover const& cutover, GroupSpec const& group) {
    for (ResourceSpec const& resource : group.resources)
        for (std::size_t node = 0; node < 2; ++node) {
            if (resource.type != "service" || !group.possible[node] || !resource.possible[node]) continue;
            Machine& machine = *cutover.session.nodes[node];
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

std::vector<Request> open_ports_of(Cutover const& cutover, std::string const& group, Machine& owner) {
    std::vector<Request> open;
    std::set<int> const ports = fixed_ports_on(owner);
    for (ResourceSpec const& resource : in_start_order(cutover.spec, {group}))
        for (std::string const& address : virtual_addresses(resource))
            for (int const port : ports) open.push_back({.action = Action::connect, .target = address, .number = port});
    std::erase_if(open, [&](Request const& request) { return !failure_in(cutover, [&] { owner.call(request); }).empty(); });
    return open;
}

GroupStatus present_state_of(Cutover const& cutover, std::string const& group) {
    Status const status = read_node_status(*cutover.session.nodes[0]);
    throw_if_resource_failed(cutover.session, status);
    auto const found = std::ranges::find(status.groups, group, &GroupStatus::name);
    return found == status.groups.end() ? GroupStatus() : *found;
}

NodeIndex wait_for_owner(Cutover const& cutover, std::string const& group) {
    GroupStatus status;
    wait_out(cutover.options.timeout, [&] {
        status = present_state_of(cutover, group);
        return status.owner && (status.state == GroupState::online || !status.wanted_online)
                   ? ""
                   : "the group " + group + " did not come online";
    });
    return status.owner.value();
}

// After a failover, the status shows no failure.
void require_owner(Cutover const& cutover, std::string const& group, GroupOwners const& expected) {
    std::string const& owner = cutover.session.plan.nodes[at(wait_for_owner(cutover, group))];
    bool const kept_apart = std::ranges::any_of(cutover.spec.groups, [](GroupSpec const& each) { return !each.apart.empty(); });
    if (kept_apart || !expected.contains(group) || expected.at(group) == owner) return;
    throw Stop{exit_failed, fmt::format("the group {} did not start on {}. 'journalctl -u clusterd' there shows why", group,
                                        expected.at(group))};
}

void require_open_ports(Cutover const& cutover, std::string const& group, std::vector<Request> const& ports, Duration limit) {
    for (Request const& request : ports)
        wait_out(limit, [&]() -> std::string {
            Machine& owner = *cutover.session.nodes[at(wait_for_owner(cutover, group))];
            if (failure_in(cutover, [&] { owner.call(request); }).empty()) return {};
            return fmt::format("port {} of {} was open under {}, but is closed with the group {} on {}", request.number,
                               request.target, cutover.old->name(), group, owner.name);
        });
}

std::string failing_check_on(Cutover const& cutover, std::string const& group, NodeIndex node) {
    GroupStatus const status = present_state_of(cutover, group);
    for (GroupCheckStatus const& check : status.checks)
        if (check.weight > 0 && check.nodes[at(node)].value_or(GroupCheckReport()).state != CheckState::passing)
            return fmt::format("the check {} does not pass on {}. If that is normal for the standby, add --no-test", check.label,
                               cutover.session.plan.nodes[at(node)]);
    return {};
}

void move_for_test(Cutover const& cutover, std::string const& group, NodeIndex target) {
    std::string const& node = cutover.session.plan.nodes[at(target)];
    // A move is refused until the target's replicas are current.
    wait_out(std::chrono::seconds(30), [&]() -> std::string {
        std::string const failure = failure_in(cutover, [&] { send_group(cutover, group, node); });
        std::this_thread::sleep_for(early_failure_time);
        if (wait_for_owner(cutover, group) == target) return {};
        if (failure.starts_with("refused")) return failure + ". --no-test omits this step";
        throw Stop{exit_failed, failure.empty() ? "the group did not stay on " + node : failure};
    });
}

void test_move_of(Cutover& cutover, GroupSpec const& group, std::vector<Request> const& ports) {
    Session& session = cutover.session;
    auto const runs_anywhere = [](auto const& each) { return each.possible[0] && each.possible[1]; };
    if (!runs_anywhere(group) || !std::ranges::all_of(group.resources, runs_anywhere) ||
        !(group.with + group.follows_replica).empty())
        return session.dialog.say("The group " + group.name + " cannot move by itself, so no move is tested.");
    NodeIndex const home = wait_for_owner(cutover, group.name);
    announce_step(cutover, "test a move of " + group.name, "Testing a move of " + group.name);
    wait_out(std::chrono::seconds(15), [&] { return failing_check_on(cutover, group.name, other(home)); });
    move_for_test(cutover, group.name, other(home));
    // The port may belong to a program that has nothing to do with the group.
    std::string const closed =
        failure_in(cutover, [&] { require_open_ports(cutover, group.name, ports, std::chrono::seconds(3)); });
    if (!closed.empty()) session.final_warnings.push_back("In the test, " + closed + ".");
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

void take_groups_over(Cutover& cutover) {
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
    cutover.session.step = "test the services";
    std::this_thread::sleep_for(early_failure_time);
    for (std::string const& group : taken) require_owner(cutover, group, owners);
}

}  // namespace

void start_idle_pair(Cutover& cutover) {
    Session& session = cutover.session;
    session.step = "record the way back";
    begin_cutover_record(cutover);
    install_vote(session);
    if (session.witness) cutover.record.witness_firewall_removals = firewall_removals_of(*session.witness);
    compose_configuration(cutover);
    cutover.record.vote_uuid = vote_uuid_of(cutover.spec);
    store_cutover_record(cutover);

    announce_step(cutover, "start the pair", "Starting clusterd on both nodes, without groups");
    std::string const key = session.facts[0].key_id.empty() ? new_key_text() : read_on(*session.nodes[0], key_path);
    for (auto const& node : session.nodes) {
        node->call({.action = Action::write_file, .target = "key", .content = key, .flag = true});
        node->call(
            {.action = Action::write_file, .target = "cluster.xml", .content = with_only_groups(cutover.record.configuration, {})});
        for (importing::SecretFile const& secret : cutover.imported.secrets)
            node->call({.action = Action::install_file,
                        .target = path_of_secret(secret),
                        .content = encode_content(secret.content),
                        .flag = true});
    }
    for (auto const& node : session.nodes) node->call({.action = Action::start_daemon});
    wait_out(std::chrono::minutes(1) + 4 * session.plan.timing.permit, [&] { return obstacle_to_pair(cutover); });
    require_working_vote(cutover);
    session.step = "check the services";
    for (GroupSpec const& group : cutover.spec.groups) require_installed_units(cutover, group);
}

void take_over(Cutover& cutover) {
    Session& session = cutover.session;
    for (Machine* const machine : {session.witness.get(), session.nodes[0].get(), session.nodes[1].get()})
        if (machine != nullptr) machine->call_to_the_end({.action = Action::keep});
    OpenPorts ports;
    for (auto const& [group, node] : old_owners(cutover)) ports[group] = open_ports_of(cutover, group, cutover.node(node));

    announce_step(cutover, "stop " + cutover.old->name(), "Stopping " + cutover.old->name() + " on both nodes");
    cutover.old->suspend();
    store_cutover_record(cutover);
    block_old_manager(cutover);
    cutover.old->stop_daemons();
    take_groups_over(cutover);

    for (auto const& [group, open] : ports) require_open_ports(cutover, group, open, std::chrono::seconds(30));
    for (GroupSpec const& group : cutover.spec.groups)
        if (!session.answers.skip_test && ports.contains(group.name)) test_move_of(cutover, group, ports.at(group.name));

    session.step = "finish";
    apply_stage(cutover, cutover.record.configuration);
    for (GroupSpec const& group : cutover.spec.groups) wait_for_owner(cutover, group.name);
    for (auto const& node : session.nodes) write_on(*node, "/etc/clusterd/cluster.xml", cutover.record.configuration, false);
    cutover.record.finished = true;
    store_cutover_record(cutover);
    note_final_warnings(session, read_node_status(*session.nodes[0]));
}

}  // namespace clusterd::tool::setup
