// The actions that are performed here need a part of clusterctl.
#include "clusterd/features/setup/command/remote/helper_actions.hpp"

#include <algorithm>
#include <filesystem>
#include <thread>

#include "clusterd/adapters/actions/journal_file.hpp"
#include "clusterd/adapters/actions/units.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/setup/command/network_probes.hpp"
#include "clusterd/features/setup/command/remote/background_drill.hpp"
#include "clusterd/features/setup/command/survey_actions.hpp"
#include "clusterd/features/setup/machine/offers.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/procedures/daemon_pair.hpp"
#include "clusterd/programs/clusterctl/procedures/job_actions.hpp"
#include "clusterd/programs/clusterctl/procedures/system_tools.hpp"
#include "config/text/values.hpp"

namespace clusterd::tool::setup {

namespace {

ProgramOutcome run_any_program(RunProgram const& action) {
    os::ProgramResult const result = os::run_program(action.command, {.timeout = std::chrono::minutes(9)});
    if (result.failure.empty()) return {0, result.out};
    std::string cause(trim(result.err + result.out).substr(0, 1000));
    std::ranges::replace(cause, '\n', ' ');
    return {result.code, result.out, cause.empty() ? result.failure : cause};
}

ProgramOutcome run_for_the_user(RunClusterctl const& action) {
    Texts command = clusterctl_command({});
    std::erase(command, "--json");
    command.insert(command.end(), action.arguments.begin(), action.arguments.end());
    os::ProgramResult const result = os::run_program(std::move(command), {.timeout = std::chrono::minutes(9)});
    return {result.code, result.out + result.err, result.code == 0 ? "" : clusterctl_failure(result.err, result.failure).message};
}

bool witness_has(std::string const& path) {
    return std::filesystem::exists(witness_directory + path);
}

JoinWitness::Reply add_pair_to_witness(Performer& performer, JoinWitness const& action) {
    if (!witness_has("/pairs/" + action.cluster))
        performer.note(LeaveWitness{action.cluster, !witness_has("/settings.json"), witness_has("")});
    run_clusterctl({"witness", "init", "-"}, action.address + "\n");
    WitnessOutput const pair = value_or_stop(parse_witness_output(run_clusterctl({"witness", "add", "-"}, action.cluster + "\n")));
    for (std::string const& text : pair.urls)
        if (auto const url = parse_url(text); url && url->host == action.address) return {text, pair.header, pair.ca_certificate};
    throw Stop{exit_failed,
               "the witness has no URL with the address " + action.address + ". 'clusterctl witness list' shows its addresses"};
}

void remove_pair_from_witness(LeaveWitness const& action) {
    if (witness_has("/pairs/" + action.cluster)) run_clusterctl({"witness", "remove", "-", "--yes"}, action.cluster + "\n");
    // Other pairs may have been added meanwhile, and then the erase fails. It leaves the directory and its lock file.
    if (!action.erase || failure_from([] { run_clusterctl({"witness", "erase", "--yes"}); })) return;
    if (!action.keep_directory) std::filesystem::remove_all(witness_directory);
}

void await_stop_of_peer(std::string const& address) {
    std::this_thread::sleep_for(helper_silence_limit + std::chrono::seconds(15));
    for (int attempt = 0; attempt < 60; ++attempt) {
        if (failure_from([&] { connect_tcp(address, link_port); })) return;
        std::this_thread::sleep_for(std::chrono::seconds(2));
    }
    throw Stop{exit_failed, "clusterd still runs on " + address + ". Stop it there, and run the command again"};
}

void nudge_duty(std::string const& request, std::string const& body) {
    failure_from([&] {
        Daemon daemon(Options().socket);
        try_duty(daemon, request, body);
    });
}

}  // namespace

void offer_helper_actions(Performer& performer) {
    offer_survey_actions(performer);
    offer_job_actions(performer);
    offer_unit_actions(performer);
    offer_file_actions(performer, journal_attachments(journal_directory(usual_state_directory), setup_journal));
    offer_firewall_actions(performer);
    offer_vote_actions(performer);
    offer_daemon_actions(performer);
    offer_cluster_actions(performer, Options());
    performer.offer<RunProgram>(run_any_program);
    performer.offer<RunClusterctl>(run_for_the_user);
    performer.offer<JoinWitness>([&performer](auto const& action) { return add_pair_to_witness(performer, action); });
    performer.offer<LeaveWitness>([&performer](auto const& action) {
        if (auto const failure = failure_from([&] { remove_pair_from_witness(action); })) performer.leave(failure->message);
    });
    performer.offer<AwaitPeerStop>([&performer](auto const& action) {
        if (performer.undoes_alone()) await_stop_of_peer(action.address);
    });
    performer.offer<CompareNodes>([](auto const&) { nudge_duty("compare/now", "{}"); });
    performer.offer<LockMachine>([lock = std::make_shared<UniqueFd>()](auto const&) {
        if (*lock) return;
        *lock = take_procedure_lock(setup_lock);
        // A running daemon then watches the journal until the lock is free.
        nudge_duty("procedure/perform", pack(packed(FindProcedures{})));
    });
    auto const drill = std::make_shared<std::optional<BackgroundDrill>>();
    performer.offer<StartDrill>([drill](auto const& action) { drill->emplace(action.group, action.hard); });
    performer.offer<PollDrill>([drill](auto const&) { return PollDrill::Reply{drill->value().poll()}; });
    performer.offer<StopDrill>([drill](auto const&) { drill->reset(); });
}

}  // namespace clusterd::tool::setup
