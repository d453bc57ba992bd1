#include "clusterd/features/setup/command/witness_connection.hpp"

#include "clusterd/diagnosis/failover_verdict.hpp"
#include "clusterd/features/setup/command/network_probes.hpp"
#include "clusterd/features/setup/command/plan_output.hpp"
#include "clusterd/features/setup/command/port_offer.hpp"
#include "clusterd/operations/procedures/machine_steps.hpp"
#include "clusterd/programs/clusterctl/commands/apply.hpp"
#include "clusterd/programs/clusterctl/procedures/daemon_pair.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool::setup {
namespace {

// The files have the pair's name, so that the credentials of the present witness stay in place.
std::string credentials_stem(std::string const& pair) {
    return fmt::format("{}witness-{}", configuration_directory, pair);
}

void reach_witness(Session& session, std::string const& pair) {
    session.plan.cluster = pair;
    session.step = "connect to " + session.answers.witness;
    survey_vote(session);
    session.step.clear();
}

void order_witness_pair(Session& session, std::string const& pair) {
    Plan& plan = session.plan;
    plan.vote_target = plan.vote_target.substr(0, plan.vote_target.rfind('/') + 1) + pair;
    plan.access.header_file = credentials_stem(pair) + ".header";
    plan.access.ca_file = credentials_stem(pair) + ".crt";
    session.order.stored = {pair, {plan.nodes[0]}, {}, session.answers.witness};
    session.order.place.access = plan.access;
    session.witness->journal = witness_journal(pair);
}

// A pair that the witness has may belong to another cluster of the same name, or hold this one's outdated decisions.
// The credentials of earlier witnesses and attempts stay on the nodes.
std::string unused_pair_name(Session& session, RunningCluster const& cluster) {
    std::string name = cluster.spec.cluster;
    // A witness that was reinstalled at the same address has lost the pair, but the new one needs another URL than the old.
    for (int number = 2; cluster.spec.quorum_disk.value_or("").ends_with("/" + name) ||
                         !files_on(*session.nodes[0], credentials_stem(name) + ".*").empty() ||
                         !files_on(*session.witness, fmt::format("{}/pairs/{}", witness_directory, name)).empty();
         ++number)
        name = fmt::format("{}-{}", cluster.spec.cluster.substr(0, longest_name - 6), number);
    return name;
}

bool witness_votes(RunningCluster const& cluster, std::string const& host) {
    auto const url = parse_url(cluster.spec.quorum_disk.value_or(""));
    QuorumState const state = cluster.status.quorum.state;
    return url && (url->host == host || url->host == resolve_host(host)) &&
           (state == QuorumState::ok || state == QuorumState::slow);
}

void show_witness_plan(Session& session, RunningCluster const& cluster) {
    Spec const& spec = cluster.spec;
    std::string const present = spec.quorum_disk                   ? ", in place of " + *spec.quorum_disk
                                : !spec.tiebreaker.gateway.empty() ? ", in place of the gateway " + spec.tiebreaker.gateway
                                : spec.tiebreaker.kind == TiebreakerSpec::Kind::fence ? ", in place of the fence devices"
                                                                                      : "";
    session.dialog.print("This command will make these changes:\n");
    session.list(
        {fmt::format("Start the witness on {}, and add the pair {} to it.", session.witness->name, session.order.stored.cluster),
         "Store its credentials in /etc/clusterd on both nodes.",
         fmt::format("Make the witness the third vote{}. No service is interrupted.", present)});
    for (GroupSpec const& group : spec.groups)
        session.say(fmt::format("The group {} with a witness: {}.", group.name,
                                verdict_label(planned_verdict(failover_design(ThirdVote::witness, group)))));
    if (!timing_is_enough(spec.timing, session.delays))
        session.warn(fmt::format("The witness responds slowly for a permit of {}. Choose a longer timing with 'clusterctl edit'.",
                                 format_duration(spec.timing.permit)));
}

// The daemons copy the credentials, and change the vote only after both have read the witness.
void activate_witness(Session const& session, RunningCluster const& cluster) {
    Options quiet = session.options;
    quiet.json = true;
    CheckedFile file = parsed_configuration(with_witness_of(session.plan, cluster.xml));
    int const code = apply_edit(quiet, cluster.xml, std::move(file), {true, "", std::nullopt, true});
    if (code != exit_done) throw Stop{code, "the witness has not got the vote"};
}

}  // namespace

void plan_witness_credentials(Session& session) {
    reach_witness(session, session.answers.name);
    order_witness_pair(session, session.answers.name);
}

void fetch_witness_credentials(Session& session) {
    run_procedure(session, witness_procedure(session.order));
    Plan& plan = session.plan;
    plan.vote_target = session.order.place.path;
    session.dialog.print(
        fmt::format("The pair's credentials are on this node. Put this element into the configuration:\n"
                    "  <quorum url=\"{0}\" header-file=\"{1}\" ca-file=\"{2}\"/>\n"
                    "In a running cluster, do so with 'clusterctl edit --init-quorum'. For a new cluster, run:\n"
                    "  clusterctl quorum init {0} --cluster {3} --header-file {1} --ca-file {2}\n",
                    plan.vote_target, plan.access.header_file, plan.access.ca_file, plan.cluster));
}

std::optional<RunningCluster> plan_witness_vote(Session& session) {
    if (session.facts[0].cluster_remnant.empty())
        throw Stop{exit_usage,
                   "this machine is no node of a cluster. Run the command on a node. For a new pair, use 'clusterctl setup "
                   "--witness HOST', or add the pair's name to fetch only its credentials"};
    RunningCluster cluster = read_running_cluster(*session.nodes[0]);
    if (witness_votes(cluster, host_without_user(session.answers.witness))) {
        session.plan.vote_target = cluster.spec.quorum_disk.value_or("");
        session.plan.access = cluster.spec.witness;
        session.say(fmt::format("The witness {} is the third vote already. Nothing was changed.", session.plan.vote_target));
        return std::nullopt;
    }
    if (cluster.status.permit != PermitSource::joined)
        throw Stop{exit_refused, "the third vote can change only while both nodes are up and joined. See 'clusterctl status'"};
    if (cluster.status.confirm_until != 0)
        throw Stop{exit_refused, "the configuration is on trial. Run 'clusterctl confirm' first, or wait for its rollback"};
    reach_witness(session, cluster.spec.cluster);
    if (session.witness->name == cluster.peer_spec().name)
        throw Stop{exit_failed, session.answers.witness + " is one of the two nodes. The witness must be a third machine"};
    order_witness_pair(session, unused_pair_name(session, cluster));
    show_witness_plan(session, cluster);
    if (!session.answers.dry_run) session.confirm();
    return cluster;
}

void give_vote_to_witness(Session& session, RunningCluster const& cluster) {
    NewPair& order = session.order;
    order.vote = ThirdVote::witness;
    order.open_witness_port = [&] { return offer_witness_port(session, cluster); };
    session.say("Starting the witness on " + session.witness->name);
    // The procedure ends first, because no undo may delete a pair that has the vote.
    run_procedure(session, witness_procedure(order));
    session.plan.vote_target = order.place.path;
    session.say("Changing the third vote");
    session.ignore_interruptions(true);
    if (auto const failure = failure_from([&] { activate_witness(session, cluster); })) {
        bool const is_unused = failure->code == exit_refused && session.nodes[0]->configuration() == cluster.xml;
        if (is_unused) session.attempt([&] { session.witness->perform(LeaveWitness{order.stored.cluster}); });
        throw Stop{failure->code,
                   fmt::format("{}.\n{} Remove the cause, and repeat the command.", trim_end(failure->message, ". \n"),
                               is_unused ? "The third vote is unchanged." : "'clusterctl status' shows the third vote.")};
    }
    session.dialog.say(fmt::format("The witness {} is now the third vote.", order.place.path), "", Tone::good);
}

}  // namespace clusterd::tool::setup
