#include "clusterd/features/setup/model/replacement_steps.hpp"

#include "clusterd/operations/procedures/machine_steps.hpp"
#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/operations/procedures/unit_steps.hpp"
#include "clusterd/wire/actions/cluster.hpp"
#include "clusterd/wire/key_news.hpp"
#include "clusterd/wire/readiness.hpp"
#include "config/secrets/redact.hpp"

namespace clusterd::procedures {

namespace {

void require_success(ProgramOutcome const& outcome) {
    if (outcome.code != 0) throw Stop{exit_failed, outcome.failure};
}

bool show_command(MachinePair& pair, Texts const& arguments) {
    ProgramOutcome const outcome = pair.nodes[0]->perform(RunClusterctl{arguments});
    for (std::string_view const line : split_lines(outcome.output)) pair.say(fmt::format("  {}", line));
    return outcome.code == 0;
}

void copy_to_new_node(MachinePair& pair, NodeReplacement& order) {
    disable_units(*pair.nodes[1], {daemon_unit});
    Texts paths = order.credentials;
    paths.emplace_back(key_path);
    for (std::string const& path : paths)
        for (std::string const& warning : pair.nodes[1]->perform(InstallFile{path, pair.nodes[0]->perform(ReadFile{path}), true})) {
            pair.warn(warning);
            order.warnings.push_back(warning);
        }
    for (std::string const& path : order.programs) {
        auto const copy = [&] { pair.nodes[1]->perform(InstallFile{path, pair.nodes[0]->perform(ReadFile{path})}); };
        if (auto const failure = pair.attempt(copy))
            pair.warn(fmt::format("{} was not copied: {}", path, failure->message));
        else
            std::erase(order.stored.replacement.missing_programs, path);
    }
    pair.nodes[1]->perform(InstallFile{configuration_path, {order.xml, Redactor().configuration(order.xml) != order.xml}, true});
}

// The error of a read is left out, because its advice is for a new cluster, such as to initialise the disk.
void check_vote_of_new_node(MachinePair& pair, NodeReplacement& order) {
    ReadVote const read{order.vote.value()};
    std::string const expected = pair.nodes[0]->perform(read);
    std::string seen;
    pair.attempt([&] { seen = pair.nodes[1]->perform(read); });
    if (seen == expected) return;
    throw Stop{exit_failed, fmt::format("{0} cannot read the {1} ({2}). Give {0} the same access to {3} as {4} has",
                                        pair.nodes[1]->name, disk_or_witness(read.vote.path),
                                        seen.empty() ? "it cannot reach it, or finds no cluster's data there"
                                                     : "it finds another cluster's data there",
                                        read.vote.path, pair.nodes[0]->name)};
}

void release_units_of_new_node(MachinePair& pair, NodeReplacement& order) {
    disable_units(*pair.nodes[1], order.units);
    stop_units(*pair.nodes[1], order.units);
}

// A node whose data is outdated gets its vote only when it has caught up.
bool is_admitted(Status const& status) {
    return status.facts.has_vote || status.facts.vote_returned;
}

void start_new_node(MachinePair& pair, NodeReplacement& order) {
    Machine& node = *pair.nodes[1];
    if (order.stored.replacement.pauses)
        require_success(pair.nodes[0]->perform(RunClusterctl{{"pause", node.name, "--reason", "replace-node"}},
                                               RunClusterctl{{"resume", node.name}}));
    // If the survivor fails after the join, the new node has the only state. A lost connection must not delete that state.
    hold_journals(pair);
    node.perform(ClaimState{});
    node.perform(ChangeUnits{UnitChange::enable, {daemon_unit}}, ChangeUnits{UnitChange::disable, {daemon_unit}});
    node.perform(StartDaemon{});
    pair.await(std::chrono::seconds(30) + 4 * order.permit, [&]() -> std::string {
        Status status;
        std::string const failure = pair.obstacle_to([&] { status = node.status(); });
        if (status.permit == PermitSource::joined && is_admitted(status)) return {};
        return fmt::format("{} has not joined ({}). Allow UDP and TCP port {} in the firewalls of both machines", node.name,
                           failure.empty() ? worst_finding(status) : failure, order.port);
    });
}

bool new_node_has_joined(MachinePair& pair) {
    Status status;
    return !failure_from([&] { status = pair.nodes[1]->status(); }) && status.permit != PermitSource::none && is_admitted(status);
}

// The new node's state may be erased only while the survivor does not depend on it.
void stop_new_node(MachinePair& pair, NodeReplacement& order) {
    auto const obstacle = [&]() -> std::string {
        PermitSource const permit = pair.nodes[0]->status().permit;
        if (permit != PermitSource::joined && (permit != PermitSource::none || !order.stored.replacement.had_permit)) return {};
        return fmt::format("{0} may have joined the cluster. Make sure that clusterd runs on {0}", pair.nodes[1]->name);
    };
    pair.await({}, obstacle, exit_failed);
    pair.nodes[1]->perform(ChangeUnits{UnitChange::disable, {daemon_unit}});
    pair.nodes[1]->perform(StopDaemon{});
    pair.await({}, obstacle, exit_failed);
}

void keep_new_node(MachinePair& pair, NodeReplacement& /*order*/) {
    pair.nodes[1]->perform(ChangeUnits{UnitChange::enable, {daemon_unit}});
}

void rotate_key(MachinePair& pair, NodeReplacement& /*order*/) {
    // The old machine may know both keys of a rotation that it left unfinished, so that one ends first.
    auto const rotate = [&] {
        ProgramOutcome const outcome = pair.nodes[0]->perform(RunClusterctl{{"key", "rotate"}});
        if (outcome.code != exit_refused) require_success(outcome);
        return outcome.failure;
    };
    pair.await(std::chrono::minutes(1), rotate, exit_failed);
    pair.await(std::chrono::minutes(1), [&] {
        return value_or_stop(parse_key_info(pair.nodes[1]->perform(QueryDaemon{"/v1/key"}))).changing ? "the key is still changing"
                                                                                                      : "";
    });
    // The nodes now reconnect, and a request to the peer that is lost meanwhile costs its whole timeout.
    pair.sleep(std::chrono::seconds(1));
}

std::optional<Stop> try_to_push_files(MachinePair& pair) {
    return pair.attempt([&] { pair.nodes[0]->perform(PushFiles{"", pair.nodes[0]->name}); });
}

// Some files belong to accounts that only their packages create.
void push_all_files(MachinePair& pair, NodeReplacement& order) {
    order.lacks_files = !order.is_resumed && try_to_push_files(pair);
}

void restore_mirrors(MachinePair& pair, NodeReplacement& order) {
    if (!show_command(pair, {"mirror", "restore", "--yes"})) order.remaining.emplace_back("mirror restore");
}

void equip_new_node(MachinePair& pair, NodeReplacement& order) {
    Texts& missing = order.stored.replacement.missing_packages;
    Texts arguments{"equip-peer"};
    arguments.insert(arguments.end(), missing.begin(), missing.end());
    if (show_command(pair, arguments)) missing.clear();
    auto const failure = order.lacks_files ? try_to_push_files(pair) : std::nullopt;
    if (!failure) return;
    pair.warn(failure->message);
    order.remaining.push_back("files push --all --from " + pair.nodes[0]->name + " --yes");
}

std::string data_on_its_way(Status const& status) {
    NodeIndex const peer = other(status.self);
    for (auto const& [name, old] : status.old_copies)
        if (old.node == peer) return name;
    for (auto const& [name, database] : status.replicated)
        if (CopyStatus const& copy = database.copies[at(peer)];
            !copy.current && !copy.kept && database.copies[at(status.self)].state.role == CopyRole::primary)
            return name;
    return {};
}

// A large first copy goes on without this command.
void await_first_copies(MachinePair& pair) {
    auto const obstacle = [&pair] { return data_on_its_way(pair.nodes[0]->status()); };
    if (obstacle().empty()) return;
    pair.say("Copying the data to " + pair.nodes[1]->name);
    if (pair.attempt([&] { pair.await(std::chrono::minutes(3), obstacle); }))
        pair.say("Not all data has arrived yet. 'clusterctl status' shows the progress.");
}

void check_new_node(MachinePair& pair, NodeReplacement& order) {
    ReplacementChoices const& choices = order.stored.replacement;
    std::string const& name = pair.nodes[1]->name;
    if (order.is_resumed && choices.has_files && !show_command(pair, {"files", "diff"}))
        order.remaining.emplace_back("files push --all --from NODE");
    // A pause counts as one problem of the node.
    auto const obstacle = [&] {
        ProgramOutcome const outcome = pair.nodes[0]->perform(RunClusterctl{{"--json", "check-standby"}});
        auto const both = parse_readinesses(outcome.output);
        return outcome.code == 0 || (choices.pauses && both && both->peer && both->peer->lacks.size() == 1)
                   ? ""
                   : name + " is not ready";
    };
    // Replicas and the first checks of a node need a moment.
    bool const has_all = choices.missing_packages.empty() && order.remaining.empty();
    if (has_all) await_first_copies(pair);
    bool const resumes = has_all && !pair.attempt([&] { pair.await(std::chrono::seconds(15), obstacle); }) && choices.pauses;
    if (resumes) require_success(pair.nodes[0]->perform(RunClusterctl{{"resume", name}}));
    order.ready = resumes || (show_command(pair, {"check-standby"}) && has_all);
    if (!order.ready) order.remaining.emplace_back("check-standby");
    if (choices.was_paused || (choices.pauses && !resumes)) order.remaining.push_back("resume " + name);
}

}  // namespace

Procedure replacement_procedure(NodeReplacement& order) {
    ReplacementChoices const& choices = order.stored.replacement;
    std::string const& name = order.stored.nodes.at(1);
    auto const with_order = [&order](void (*step)(MachinePair&, NodeReplacement&)) {
        return [&order, step](MachinePair& pair) { step(pair, order); };
    };
    Texts copied = order.credentials;
    copied.insert(copied.end(), order.programs.begin(), order.programs.end());
    std::string const credentials = copied.empty() ? "" : fmt::format(" Also copy {}.", fmt::join(copied, ", "));
    ProcedureSteps steps{{"copy the key and the configuration",
                          "Copy the key and the active configuration to " + name + "." + credentials,
                          "Copying the key and the configuration", with_order(copy_to_new_node)}};
    if (order.vote) steps.push_back({"check the third vote", "", "", with_order(check_vote_of_new_node)});
    if (!order.units.empty())
        steps.push_back({"start the new node", fmt::format("Stop and disable {} on {}.", fmt::join(order.units, ", "), name), "",
                         with_order(release_units_of_new_node)});
    steps.push_back({"start the new node", "Enable and start clusterd on " + name + ".", "Starting clusterd on " + name,
                     with_order(start_new_node)});

    ProcedureSteps rest{{"keep the new node", "", "", with_order(keep_new_node)}};
    if (choices.rotates_key)
        rest.push_back({"rotate the key", "Rotate the key, so that the old machine is locked out.", "Rotating the key",
                        with_order(rotate_key)});
    if (choices.has_files)
        rest.push_back(
            {"copy the files",
             fmt::format("Replace the files of each <files> element on {} with those of {}.", name, order.stored.nodes[0]),
             order.is_resumed ? "" : "Copying the files", with_order(push_all_files)});
    std::string const tools =
        order.mirror_packages.empty() ? "" : fmt::format("Install {} on {}. ", fmt::join(order.mirror_packages, " and "), name);
    if (choices.has_mirror)
        rest.push_back({"rebuild the mirrored disks",
                        fmt::format("{}Overwrite these disks on {}, unless other data is found on them: {}.", tools, name,
                                    fmt::join(order.mirror_disks, ", ")),
                        "Rebuilding the mirrored disks", with_order(restore_mirrors)});
    std::string const packages = choices.missing_packages.empty()
                                     ? ""
                                     : fmt::format(" It lacks these packages: {}.", fmt::join(choices.missing_packages, " "));
    rest.push_back({"equip the new node", fmt::format("Give {} the packages and accounts that the groups need.{}", name, packages),
                    "Equipping " + name, with_order(equip_new_node)});
    std::string const pause =
        fmt::format("Keep {} paused until it could take over. After that, the configuration may move {} to it.", name,
                    fmt::join(order.drawn_groups, ", "));
    rest.push_back({"check the new node", choices.pauses ? pause : "", "Checking whether " + name + " could take over",
                    with_order(check_new_node)});
    return {.kind = replacement_kind,
            .command = "replace-node " + name,
            .plan = pack(order.stored),
            .steps = std::move(steps),
            .final_steps = std::move(rest),
            .way_back = {{"stop the new node", "", "", with_order(stop_new_node)}},
            .has_passed_the_point = new_node_has_joined,
            .starts_open = true};
}

}  // namespace clusterd::procedures
