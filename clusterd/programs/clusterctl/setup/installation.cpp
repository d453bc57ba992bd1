// Carries out the plan, tests the new pair, and undoes everything if a step fails. See session.hpp.
#include "clusterd/core/model/text.hpp"
#include "clusterd/diagnosis/diagnosis.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/setup/file_copies.hpp"
#include "clusterd/programs/clusterctl/setup/inspection.hpp"
#include "clusterd/programs/clusterctl/setup/plan_output.hpp"
#include "clusterd/programs/clusterctl/setup/port_offer.hpp"
#include "clusterd/programs/clusterctl/setup/session.hpp"
#include "clusterd/programs/clusterctl/setup/system_tools.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/key.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool::setup {
namespace {

void begin_step(Session& session, std::string step, std::string const& progress) {
    session.step = std::move(step);
    session.dialog.say(progress);
}

void write_on_both(Session& session, PlannedFile const& file) {
    for (auto const& node : session.nodes)
        node->call({.action = Action::write_file, .target = file.name, .content = file.content, .flag = file.secret});
}

void check_witness_port(Session& session) {
    Url const url = value_or_stop(parse_url(session.plan.vote_target));
    for (auto const& node : session.nodes) {
        try {
            node->call({.action = Action::connect, .target = url.host, .number = url.port});
        } catch (Stop const& stop) {
            if (stop.code == exit_interrupted || node->is_lost()) throw;
            throw Stop{stop.code, fmt::format("the witness is running, but {0} cannot connect to it ({1}). Allow TCP port {2} from "
                                              "both nodes in the firewall of {3}, and in any firewall on the way",
                                              node->name, stop.message, url.port, session.witness->name)};
        }
    }
}

void add_pair_to_witness(Session& session) {
    begin_step(session, "start the witness", "Starting the witness on " + session.witness->name);
    Plan& plan = session.plan;
    Response const added =
        session.witness->call({.action = Action::add_witness, .target = session.witness_address, .source = plan.cluster});
    plan.vote_target = added.list.at(0);
    plan.files.push_back({"witness-header", added.list.at(1) + "\n"});
    plan.files.push_back({"witness.crt", added.list.at(2), false});
    session.step = "reach the witness";
    test_witness_with_offer(session, [&] { check_witness_port(session); });
}

void initialise_vote(Session& session) {
    begin_step(session, "initialise the third vote", "Initialising the third vote");
    Plan const& plan = session.plan;
    WitnessSpec const& access = plan.access;
    Request request{.action = Action::init_vote,
                    .target = plan.vote == ThirdVote::etcd ? "etcd:" + plan.vote_target : plan.vote_target,
                    .source = plan.cluster,
                    .list = {access.header_file, access.ca_file, access.certificate_file, access.certificate_key_file},
                    .flag = !session.answers.overwrite.empty()};
    std::string uuid;
    try {
        uuid = session.nodes[0]->call(request).text;
    } catch (Stop const& stop) {
        if (stop.code != exit_refused || plan.vote == ThirdVote::disk) throw;
        throw Stop{exit_refused,
                   fmt::format("{0} is already in use by a cluster. Choose another name with --name. If that cluster no "
                               "longer exists, add '--overwrite {1}'",
                               plan.vote_target, plan.cluster)};
    }
    // The peer can see the new identity only if both nodes use the same disk or server.
    request.action = Action::read_vote;
    std::string cause = "it reads another cluster's data there";
    try {
        if (session.nodes[1]->call(request).text == uuid) return;
    } catch (Stop const& stop) {
        if (stop.code == exit_interrupted || plan.vote != ThirdVote::disk || session.nodes[1]->is_lost()) throw;
        cause = "the disk is not shared, or a hypervisor caches it";
    }
    throw Stop{exit_failed,
               fmt::format("{} does not see what {} wrote to {}: {}", plan.nodes[1], plan.nodes[0], plan.vote_target, cause)};
}

void release_service(Session& session) {
    if (session.plan.units.empty()) return;
    begin_step(session, "stop and disable the service", "Stopping and disabling the service on both nodes");
    bool ran_on_both = !session.plan.shares_data;
    for (MachineFacts const& machine : session.facts)
        for (UnitFacts const& unit : machine.units) ran_on_both = ran_on_both && unit.running;
    for (std::size_t const node : {1U, 0U})
        session.nodes[node]->call(
            {.action = Action::release_units, .list = units_to_release(session.facts[node]), .flag = ran_on_both});
}

Status status_of(Machine& node) {
    return value_or_stop(parse_status(node.call({.action = Action::query_daemon, .target = "/v1/status"}).text));
}

Diagnosis diagnosis_of(Status const& status) {
    return diagnose(status, [](std::int64_t wall_ms) { return local_time(wall_ms, wall_now_ms()); });
}

bool is_ready(Status const& status, Plan const& plan) {
    if (status.groups.empty() || status.groups.front().state != GroupState::online) return false;
    auto const& resources = status.groups.front().resources;
    auto const is_healthy = [](ResourceStatus const& resource) { return resource.report.health == Health::ok; };
    if (plan.port != 0 && std::none_of(resources.begin(), resources.end(), is_healthy)) return false;
    return status.permit == PermitSource::joined && status.nodes[0].state == NodeState::up &&
           status.nodes[1].state == NodeState::up && vote_works(status, plan.vote);
}

// The status no longer shows the cause once a restart has begun, but the node's events do.
std::string cause_of_failure(Machine& node, ResourceStatus const& resource) {
    auto const events =
        value_or_stop(parse_events(node.call({.action = Action::query_daemon, .target = "/v1/events?limit=200"}).text));
    for (EventRecord const& event : events)
        if (event.resource == resource.name && (event.kind == "restarted" || event.kind == "restarts-used-up"))
            return event.message;
    return resource.report.message.empty() ? "'journalctl -u clusterd' shows why" : resource.report.message;
}

// Returns the status of this machine's node.
Status wait_until_ready(Session& session) {
    Instant const deadline = boot_now() + std::chrono::seconds(60) + 4 * session.plan.timing.permit;
    Instant next_report = boot_now() + std::chrono::seconds(10);
    std::string obstacle;
    while (boot_now() < deadline) {
        std::vector<Status> ready;
        for (auto const& node : session.nodes) {
            std::optional<Status> status;
            try {
                status = status_of(*node);
            } catch (Stop const& stop) {
                if (stop.code == exit_interrupted || node->is_lost()) throw;
                obstacle = stop.message;
                break;
            }
            throw_if_resource_failed(session, *status);
            if (is_ready(*status, session.plan)) {
                ready.push_back(std::move(*status));
                continue;
            }
            Diagnosis const diagnosis = diagnosis_of(*status);
            obstacle = node->name + " reports: " +
                       (diagnosis.findings.empty() ? "a first check has not ended yet" : diagnosis.findings.front().message);
        }
        if (ready.size() == 2) return ready.front();
        if (boot_now() > next_report) {
            session.dialog.say(obstacle, "Still waiting: ");
            next_report = boot_now() + std::chrono::seconds(20);
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(200));
    }
    throw Stop{exit_timed_out, "the pair did not become ready; " + obstacle};
}

// By itself, the daemon would report a difference, such as a web site that the standby lacks, only after setup has ended.
void compare_machines_now() {
    Daemon daemon(Options{}.socket);
    try_duty(daemon, "compare/now");
}

void test_failover(Session& session, Status const& status) {
    bool const takeover = tests_a_takeover(session.plan);
    begin_step(session, takeover ? "test a failover" : "test a move", takeover ? "Testing a failover" : "Testing a move");
    NodeIndex const owner = status.groups.front().owner.value_or(NodeIndex::a);
    session.nodes[at(owner)]->call({.action = Action::start_drill, .target = session.plan.group, .flag = takeover});
    while (!session.test) {
        std::this_thread::sleep_for(std::chrono::milliseconds(200));
        // The drill itself would only time out, without a cause, if the service cannot start on the other node.
        throw_if_resource_failed(session, status_of(*session.nodes[at(other(owner))]));
        auto const measured = session.nodes[at(owner)]->call({.action = Action::poll_drill}).numbers;
        if (!measured.empty()) session.test = DrillOutput{measured.at(0), measured.at(1)};
    }
}

std::vector<Machine*> machines_of(Session const& session) {
    std::vector<Machine*> machines;
    // The witness comes last, because the nodes use it until they have stopped.
    for (Machine* const machine : {session.nodes[1].get(), session.nodes[0].get(), session.witness.get()})
        if (machine != nullptr) machines.push_back(machine);
    return machines;
}

// Returns whether the action succeeded on both nodes. The request `undo` reports the cause of a failure later.
bool tell_both_nodes(Session& session, Action action) {
    bool succeeded = true;
    for (std::size_t const node : {1U, 0U}) {
        try {
            session.nodes[node]->call_to_the_end({.action = action});
        } catch (Stop const&) {
            succeeded = false;
        }
    }
    return succeeded;
}

}  // namespace

bool vote_works(Status const& status, ThirdVote vote) {
    if (vote == ThirdVote::gateway) return status.quorum.gateway_responds;
    if (vote != ThirdVote::fence) return status.quorum.state == QuorumState::ok || status.quorum.state == QuorumState::slow;
    auto const can_fence_peer = [&](FenceStatus const& fence) {
        return fence.node != status.self && fence.state == FenceState::ready;
    };
    return std::any_of(status.fences.begin(), status.fences.end(), can_fence_peer);
}

// A new pair must work without any restart, so the first failure ends the wait.
void throw_if_resource_failed(Session& session, Status const& status) {
    for (GroupStatus const& group : status.groups)
        for (ResourceStatus const& resource : group.resources) {
            if (resource.report.state != ResourceState::failed && resource.report.restarts_in_window == 0) continue;
            Machine& owner = *session.nodes[at(group.owner.value_or(status.self))];
            throw Stop{exit_failed, fmt::format("the resource {} failed on {} ({})", resource.name, owner.name,
                                                cause_of_failure(owner, resource))};
        }
}

void note_final_warnings(Session& session, Status const& status) {
    for (Finding const& finding : diagnosis_of(status).findings)
        if (finding.severity != Severity::info)
            session.final_warnings.push_back(fmt::format("{}. {}", trim_end(finding.message, ". "), finding.next));
}

void install_vote(Session& session) {
    Plan& plan = session.plan;
    if (plan.vote == ThirdVote::witness) add_pair_to_witness(session);
    session.step = "copy the credentials of the third vote";
    for (PlannedFile const& file : plan.files) write_on_both(session, file);
    if (plan.vote != ThirdVote::fence && plan.vote != ThirdVote::gateway) initialise_vote(session);
}

void install(Session& session) {
    Plan const& plan = session.plan;
    install_vote(session);
    begin_step(session, "write the key and the configuration", "Writing the key and the configuration");
    write_on_both(session,
                  {"key", session.facts[0].key_id.empty() ? new_key_text() : value_or_stop(os::read_file(key_path, 4096))});
    write_on_both(session, {"cluster.xml", configuration_of(plan), false});
    release_service(session);
    save_peer_files(session);

    begin_step(session, "start the pair", "Starting clusterd on both nodes");
    for (auto const& node : session.nodes) node->call({.action = Action::start_daemon});
    wait_until_ready(session);
    make_first_copy(session);
    compare_machines_now();
    Status const status = wait_until_ready(session);
    // The warnings are taken before the test, because a node that was frozen warns about delays for a moment afterwards.
    note_final_warnings(session, status);
    if (!session.answers.skip_test) {
        test_failover(session, status);
        wait_until_ready(session);
    }

    session.step = "finish";
    for (Machine* const machine : machines_of(session)) {
        machine->was_told_to_keep = true;
        machine->call_to_the_end({.action = Action::keep});
    }
}

std::string roll_back(Session& session) {
    session.dialog.say("Undoing the changes");
    // A frozen node must be able to run again before its peer is stopped.
    tell_both_nodes(session, Action::stop_drill);
    bool const all_stopped = tell_both_nodes(session, Action::stop_daemon);
    if (!all_stopped) session.dialog.say("A node has not confirmed that clusterd has stopped, so the undo can take a minute.");
    std::string remains;
    for (Machine* const machine : machines_of(session)) {
        try {
            for (std::string const& failure : machine->call_to_the_end({.action = Action::undo, .flag = all_stopped}).list)
                remains += fmt::format("A change on {} could not be undone: {}.\n", machine->name, failure);
        } catch (Stop const& stop) {
            if (!machine->is_lost())
                remains += "A change could not be undone: " + stop.message + ".\n";
            else if (machine->was_told_to_keep)
                remains += machine->name + " may have kept its changes.\n";
            else
                remains +=
                    machine->name + " cannot be reached. If it is still running, it undoes its own changes within two minutes.\n";
        }
    }
    if (remains.empty())
        return session.answers.overwrite.empty() ? "All changes were undone." : "All changes except --overwrite were undone.";
    return remains + "All other changes were undone. \"Start again\" in /usr/share/doc/clusterd/setup.md lists what to check.";
}

}  // namespace clusterd::tool::setup
