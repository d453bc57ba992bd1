// The phases of `setup --from` and `setup --undo`, and what they print. See cutover.hpp.
#include "clusterd/core/model/text.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/cutover/cutover.hpp"
#include "clusterd/programs/clusterctl/cutover/node_actions.hpp"
#include "clusterd/programs/clusterctl/setup/port_offer.hpp"
#include "clusterd/programs/clusterctl/setup/replacement.hpp"
#include "clusterd/programs/clusterctl/setup/system_tools.hpp"
#include "clusterd/wire/api.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <csignal>

namespace clusterd::tool::setup {
namespace {

constexpr char const* undo_again_advice =
    "The services may be down or without a manager, but they cannot get two. When both nodes are up and the cause is removed, run "
    "'clusterctl setup --undo'.";

void choose_old_manager(Cutover& cutover) {
    cutover.old = cutover.record.manager == "keepalived" ? keepalived_manager(cutover) : pacemaker_manager(cutover);
}

std::optional<CutoverRecord> record_on(Machine& machine) {
    if (files_on(machine, cutover_record_path).empty()) return std::nullopt;
    auto record = parse_cutover_record(read_on(machine, cutover_record_path));
    if (!record)
        throw Stop{exit_failed, fmt::format("on {}, {}. Copy that file from the other node", machine.name, record.error())};
    return std::move(*record);
}

void confirm_cutover(Session const& session) {
    if (!session.answers.dry_run && session.dialog.asks() && !session.dialog.ask_yes_or_no("Make these changes?"))
        throw Stop{exit_failed, "setup was cancelled"};
}

// Half of the way back would leave the services without a manager.
void ignore_interruptions() {
    for (int const signal : {SIGINT, SIGTERM, SIGHUP}) std::signal(signal, SIG_IGN);
    interrupted = 0;
}

void reconnect_lost_peer(Cutover& cutover) {
    Session& session = cutover.session;
    bool announced = false;
    wait_out(cutover.options.timeout, [&]() -> std::string {
        try {
            if (session.nodes[1]->is_lost()) {
                auto peer = connect_to(session.answers.peer, session.connect_options, Dialog(cutover.options.json, true));
                peer->name = session.plan.nodes[1];
                peer->call({.action = Action::lock});
                session.nodes[1] = std::move(peer);
            }
            session.nodes[1]->call({.action = Action::identify});
            return {};
        } catch (Stop const& stop) {
            if (interrupted) throw;
            if (!std::exchange(announced, true))
                session.dialog.say(fmt::format("Waiting up to {} for {}, because the way back needs both nodes",
                                               cutover.options.timeout_text, session.plan.nodes[1]));
            return stop.message;
        }
    });
}

std::string return_after_failure(Cutover& cutover) {
    cutover.session.dialog.say("The cut-over did not finish. Going back to " + cutover.old->name());
    try {
        interrupted = 0;
        // A closing terminal sends more than one SIGHUP.
        std::signal(SIGHUP, SIG_IGN);
        if (!cutover.session.nodes[1]->is_lost()) ignore_interruptions();
        reconnect_lost_peer(cutover);
        ignore_interruptions();
        hand_back(cutover);
        return cutover.old->name() + " has the services again, and the new cluster is removed.";
    } catch (Stop const& stop) {
        return fmt::format("The way back failed too: {}.\n{}", trim_end(stop.message, ". \n"), undo_again_advice);
    }
}

// Returns false if the cut-over has already been made.
bool prepare_cutover(Cutover& cutover) {
    Session& session = cutover.session;
    auto const unfinished = [](Machine const& node) {
        return Stop{
            exit_refused,
            fmt::format("{0} has the record of an earlier cut-over. Run 'clusterctl setup --undo' on {0} first", node.name)};
    };
    if (auto const earlier = record_on(*session.nodes[0])) {
        if (earlier->finished && earlier->manager == session.answers.from) return false;
        throw unfinished(*session.nodes[0]);
    }
    if (!session.facts[0].cluster_remnant.empty())
        throw Stop{exit_refused, fmt::format("{} already has {}. See \"Start again\" in /usr/share/doc/clusterd/setup.md",
                                             session.facts[0].name, session.facts[0].cluster_remnant)};
    ask_for_peer(session);
    if (session.answers.peer.empty()) throw Stop{exit_usage, check_complete(session.answers).value().message};
    connect_to_peer(session);
    if (record_on(*session.nodes[1])) throw unfinished(*session.nodes[1]);
    require_unused_peer(session);
    session.nodes[1]->call({.action = Action::lock});
    plan_cutover(cutover);
    Answers const& answers = session.answers;
    if (cutover.imported.worst() == importing::Level::differs && answers.yes && !answers.dry_run && !answers.accept_differences)
        throw Stop{exit_refused,
                   "clusterd would behave differently. Read each 'differs' above. To continue anyway, add --accept-differences"};
    confirm_cutover(session);
    return true;
}

// Both directions return whether they have changed anything.
bool cut_over_to_clusterd(Cutover& cutover) {
    Session& session = cutover.session;
    cutover.record.manager = session.answers.from;
    choose_old_manager(cutover);
    std::string const old = cutover.old->name();
    bool needed = false;
    run_phase(session, [&] { needed = prepare_cutover(cutover); }, [&] { return close_opened_ports(session); });
    if (!needed) session.dialog.say("clusterd has already taken over from " + old + ". Nothing was changed.");
    if (session.answers.dry_run) session.dialog.print(cutover.record.configuration);
    if (!needed || session.answers.dry_run) return false;
    run_phase(
        session, [&] { start_idle_pair(cutover); }, [&] { return roll_back(session) + " " + old + " still has the services."; });
    run_phase(session, [&] { take_over(cutover); }, [&] { return return_after_failure(cutover); });
    session.dialog.print("\n");
    session.dialog.say(fmt::format("The cluster {} has taken over from {}.", cutover.spec.cluster, old), "", Tone::good);
    for (std::string const& warning : session.final_warnings) session.dialog.say(warning, "Warning: ", Tone::warn);
    session.dialog.say("'clusterctl status' shows the cluster, and 'clusterctl setup --undo' goes back to " + old + ".");
    return true;
}

void check_cluster_before_undo(Cutover const& cutover) {
    std::optional<RunningCluster> running;
    failure_in(cutover, [&] { running = read_running_cluster(*cutover.session.nodes[0]); });
    if (!running) return;
    for (GroupStatus const& group : running->status.groups)
        if (group.maintenance_until != 0)
            throw Stop{exit_refused,
                       fmt::format("the group {0} is in maintenance. Run 'clusterctl maintenance off {0}' first", group.name)};
    if (cutover.record.finished && running->spec != cutover.spec)
        cutover.session.final_warnings.push_back(
            "The configuration has changed since the cut-over. " + cutover.old->name() +
            " does not get these changes, and added resources stay stopped. 'clusterctl show config' prints what is deleted.");
}

void prepare_undo(Cutover& cutover) {
    Session& session = cutover.session;
    auto const record = record_on(*session.nodes[0]);
    if (!record)
        throw Stop{exit_refused,
                   session.facts[0].name + " has no cut-over to undo. --undo only reverses 'clusterctl setup --from'"};
    if (!session.answers.from.empty() && session.answers.from != record->manager)
        throw Stop{exit_usage, "this pair came from " + record->manager + ". Omit --from"};
    cutover.record = *record;
    cutover.spec = checked_spec(record->configuration);
    choose_old_manager(cutover);
    std::vector<RecordedNode>& nodes = cutover.record.nodes;
    if (nodes[0].name != session.facts[0].name) std::swap(nodes[0], nodes[1]);
    if (session.answers.peer.empty()) session.answers.peer = nodes[1].host;
    connect_to_peer(session);
    std::string const& peer_key = session.facts[1].key_id;
    if (nodes[0].name != session.facts[0].name || nodes[1].name != session.facts[1].name ||
        (!session.facts[1].cluster_remnant.empty() && peer_key != session.facts[0].key_id && !record_on(*session.nodes[1])))
        throw Stop{exit_refused, fmt::format("{} is not the other node of the cut-over of {} and {}. Name it with --peer",
                                             session.answers.peer, nodes[0].name, nodes[1].name)};
    session.nodes[1]->call({.action = Action::lock});
    session.step.clear();
    for (RecordedNode const& node : nodes)
        if (unit_property_on(cutover.node(node.name), node.units.back(), "LoadState") != "loaded")
            throw Stop{exit_refused,
                       fmt::format("{} is missing or masked on {}. Install and configure it first", node.units.back(), node.name)};
    check_cluster_before_undo(cutover);
    session.dialog.say(
        fmt::format("Setup will stop clusterd on {} and {}, and give the services back to {}. It deletes the configuration, key "
                    "and history of the cluster {}.",
                    nodes[0].name, nodes[1].name, cutover.old->name(), cutover.spec.cluster));
    for (std::string const& warning : session.final_warnings) session.dialog.say(warning, "Warning: ", Tone::warn);
    confirm_cutover(session);
}

bool undo_cutover(Cutover& cutover) {
    Session& session = cutover.session;
    run_phase(session, [&] { prepare_undo(cutover); }, [] { return "Nothing was changed."; });
    if (session.answers.dry_run) return false;
    ignore_interruptions();
    run_phase(session, [&] { hand_back(cutover); }, [] { return undo_again_advice; });
    session.dialog.say(cutover.old->name() + " has the services again, and the cluster is removed.", "", Tone::good);
    return true;
}

void print_cutover_json(Cutover const& cutover, bool changed) {
    Session const& session = cutover.session;
    std::vector<std::string> differences;
    std::vector<std::string> warnings;
    for (importing::Finding const& finding : cutover.imported.findings)
        if (finding.level == importing::Level::differs) differences.push_back(json_text(finding.message));
    for (Warnings const* const list : {&session.plan.warnings, &session.final_warnings})
        for (std::string const& warning : *list) warnings.push_back(json_text(warning));
    fmt::print("{{\"changed\":{},\"dry_run\":{},\"from\":{},\"differences\":[{}],\"warnings\":[{}],\"configuration\":{}}}\n",
               changed, session.answers.dry_run, json_text(cutover.record.manager), fmt::join(differences, ","),
               fmt::join(warnings, ","), json_text(cutover.record.configuration));
}

}  // namespace

std::optional<Error> check_cutover_answers(Answers const& answers) {
    if (!answers.from.empty() && answers.from != "keepalived" && answers.from != "pacemaker")
        return Error{"--from '" + answers.from + "' is neither keepalived nor pacemaker"};
    if (!answers.services.empty() || !(answers.address + answers.port + answers.group).empty())
        return Error{"a cut-over gets the groups from the old manager. Omit --address, --service, --port and --group"};
    return std::nullopt;
}

int run_cutover(Options const& options, Session& session) {
    Cutover cutover{session, options};
    cutover.options.socket = Options().socket;
    cutover.options.silent = true;
    if (options.reason.empty()) cutover.options.reason = "cut-over by clusterctl setup";
    bool const changed = session.answers.undo ? undo_cutover(cutover) : cut_over_to_clusterd(cutover);
    if (session.answers.dry_run) session.dialog.print("\nThis was a dry run. Nothing was changed.\n");
    if (options.json) print_cutover_json(cutover, changed);
    return exit_done;
}

}  // namespace clusterd::tool::setup
