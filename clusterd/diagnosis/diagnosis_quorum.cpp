// Diagnoses the quorum disk or the witness.
//
// `quorum init` on a disk that a node wrongly takes for the cluster's would let that node found a second cluster. It is therefore
// recommended only if this node receives the peer's heartbeats, and neither node has ever stored a decision.
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/diagnosis/diagnosis_parts.hpp"
#include "clusterd/diagnosis/general_advice.hpp"

#include <fmt/format.h>

namespace clusterd::diagnosing {
namespace {

bool both_nodes_are_new(Findings const& found) {
    return found.facts.known && found.peer_heard() && !found.facts.has_state && !found.facts.peer_has_state &&
           !holds_permit(found.status);
}

Advice init_command(Status const& status, bool overwrite) {
    std::string const path = is_etcd_witness(status.quorum.disk) ? '"' + status.quorum.disk + '"' : status.quorum.disk;
    std::string const arguments =
        fmt::format("quorum init {} --cluster {}{}", path, status.cluster, overwrite ? " --force " + path : "");
    if (is_witness(path)) return "clusterctl " + arguments + " (add the options for the files that <quorum> names)";
    return ctl_step(arguments, First::choice);
}

void report_empty_disk(Findings& found) {
    std::string const& peer = found.peer.name;
    std::string const what = fmt::format("The {} {} is not initialised", found.third_vote(), found.status.quorum.disk);
    if (found.facts.peer_reads_disk) {
        found.add(Cause::quorum_blank, fmt::format("{} on this node, but {} can read valid data at that path.", what, peer),
                  "On this node, the path probably leads to the wrong place. Correct the path, and do not initialise the " +
                      found.third_vote() + ".");
    } else if ((found.facts.has_state || found.facts.peer_has_state) && is_witness(found.status.quorum.disk)) {
        found.add(Cause::quorum_blank,
                  what + ", although this cluster has used it before. It was reinstalled, or its data was erased.",
                  "If the URL is right, run this command while both nodes are up: " +
                      ctl_step("quorum replace", First::machine_replaced));
    } else if (found.facts.has_state || found.facts.peer_has_state) {
        found.add(Cause::quorum_blank,
                  what + ", although this cluster has used a third vote before. The path is wrong, or the data was erased.",
                  "Check the path on both nodes. If the disk is lost, run this command while both nodes are up: " +
                      ctl_step("quorum replace", First::machine_replaced));
    } else if (both_nodes_are_new(found)) {
        found.add(Cause::quorum_new, what + ", and both nodes are new.",
                  "Check that this path leads to the same storage on both nodes. Then run on one node: " +
                      init_command(found.status, false));
    } else {
        found.add(
            Cause::quorum_new, fmt::format("{}. It may be new, or {} may be using a different one.", what, peer),
            fmt::format("Start clusterd on {0} and check the links. When {0} responds, 'clusterctl status' shows the next step.",
                        peer));
    }
    found.all.back().summary = fmt::format("the {} is not initialised", found.third_vote());
}

void report_earlier_cluster(Findings& found) {
    found
        .add(Cause::state_lost,
             fmt::format("Both nodes have empty state directories, but the {} holds the data of an earlier cluster of this name. "
                         "The usual cause is that both nodes were reinstalled or restored.",
                         found.third_vote()),
             "Check that the state directories are mounted, and restore them if you can. Otherwise, copy that data, "
             "which may hold the last copy of the configuration. If no other cluster uses it, stop clusterd on both nodes. Then "
             "run this command on one node, and "
             "start clusterd on both nodes again: " +
                 init_command(found.status, true))
        .summary = fmt::format("the {} is from an earlier cluster", found.third_vote());
}

Advice advice_for_failed_disk(Findings const& found) {
    std::string const& path = found.status.quorum.disk;
    switch (found.facts.disk_fault) {
        case DiskFault::unreachable:
            if (is_etcd_witness(path))
                return "Check that a majority of etcd's members is running, and that this node can reach the URLs in <quorum>.";
            if (is_witness(path))
                return "Check that the witness's web server is running, and that no firewall blocks the port of the URL in "
                       "<quorum>. " +
                       advice_on_new_witness(path);
            if (found.facts.has_state)
                return "Check that the disk is attached to this node, and see the kernel's log. If it is lost, run this command "
                       "while both nodes are up: clusterctl quorum replace NEW-PATH";
            return "Check the path in <quorum>, and that the disk is attached. If you change the configuration, restart clusterd.";
        case DiskFault::bad_slot:
            if (!found.peer_heard()) return "Compare the key files of the two nodes, for example with sha256sum.";
            return "The nodes have the same key, so the data is damaged. While both nodes are up, run: clusterctl quorum replace "
                   "NEW-PATH";
        case DiskFault::no_vote:
            if (!found.facts.disk_has_history) return "Check that both nodes are up and can read the " + found.third_vote() + ".";
            return "Check <quorum>. If the " + found.third_vote() +
                   " was lost or initialised again, run this command while both nodes are up: " +
                   ctl_step("quorum replace", First::machine_replaced);
        case DiskFault::refused:
        case DiskFault::other:
            break;
    }
    return "If the problem lasts, inspect the " + found.third_vote() + ": " + ctl_step("quorum show " + path);
}

void report_failed_disk(Findings& found) {
    bool const unreachable = found.facts.disk_fault == DiskFault::unreachable;
    std::string const risk = found.status.role == Role::joined
                                 ? " Until the problem is fixed, the loss of a node or of all links stops all groups."
                                 : "";
    for (Finding& finding : found.all) {
        if (finding.cause != Cause::quorum_unusable) continue;
        // The daemon has named the cause and the next step in a warning.
        finding.message += risk;
        finding.summary = fmt::format("the {} can't be used", found.third_vote());
        return;
    }
    found
        .add(unreachable ? Cause::quorum_unreachable : Cause::quorum_unusable,
             fmt::format("The {} can't be used ({}).{}", found.third_vote(), found.status.quorum.message, risk),
             advice_for_failed_disk(found))
        .summary = fmt::format("the {} {}", found.third_vote(), unreachable ? "is unreachable" : "can't be used");
}

void examine_gateway(Findings& found) {
    if (found.status.quorum.gateway_responds || found.facts.starting) return;
    found
        .add(Cause::quorum_unreachable, text_of(reasons::gateway_is_silent(found.status.quorum.tiebreaker.gateway)) + ".",
             "Check the address in <quorum>, the route to that address, and that the router answers pings from this node.")
        .summary = "the gateway does not respond";
}

}  // namespace

std::string why_tiebreaker_gives_no_permit(Findings const& found) {
    if (!found.facts.has_state) return "The first start of a pair needs both nodes.";
    if (found.status.quorum.tiebreaker.kind == TiebreakerSpec::Kind::fence)
        return "A node that starts without the other node fences nobody, because this node may have missed changes.";
    if (!found.status.quorum.gateway_responds) return "The gateway does not respond either.";
    if (!found.status.quorum.message.empty()) return "The gateway responds, but " + found.status.quorum.message + ".";
    return "The gateway responds, but another machine answers for an address of this node's groups, or this node has restarted "
           "with a group that does not fail over on the gateway vote, or a configuration change was interrupted.";
}

void examine_quorum(Findings& found) {
    QuorumStatus const& quorum = found.status.quorum;
    if (quorum.tiebreaker.kind == TiebreakerSpec::Kind::gateway) return examine_gateway(found);
    if (quorum.state == QuorumState::none || !found.facts.disk_checked) return;
    if (quorum.state == QuorumState::uninitialised) return report_empty_disk(found);
    bool const failed = quorum.state == QuorumState::failed;
    bool const used_before = failed ? found.facts.disk_fault == DiskFault::bad_slot : found.facts.disk_has_history;
    if (used_before && both_nodes_are_new(found)) return report_earlier_cluster(found);
    if (failed) return report_failed_disk(found);
    if (quorum.state != QuorumState::slow) return;
    std::string const what = fmt::format("The {} is slow", found.third_vote());
    found.add(Cause::quorum_slow, quorum.message.empty() ? what + "." : fmt::format("{} ({}).", what, quorum.message)).summary =
        fmt::format("the {} is slow", found.third_vote());
}

}  // namespace clusterd::diagnosing
