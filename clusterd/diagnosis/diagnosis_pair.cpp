// Diagnoses the two nodes and their links, and explains why this node has no permit.
//
// Going on without quorum causes split brain if the peer is running. It is therefore advised only if there is no sign of the peer,
// on the links or on the quorum disk, and if this node has the cluster's state but no other way to a permit.
#include "clusterd/diagnosis/diagnosis_parts.hpp"
#include "clusterd/diagnosis/general_advice.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::diagnosing {
namespace {

std::string heartbeat_text(std::int64_t ms) {
    return ms < 0 ? "no heartbeat yet" : "last heartbeat " + age_text(ms) + " ago";
}

std::string link_advice(Findings const& found) {
    return fmt::format("the cables, switches and firewalls between the nodes (UDP and TCP port {})", found.facts.port);
}

bool force_is_an_option(Findings const& found) {
    StatusFacts const& facts = found.facts;
    if (found.peer_heard() || facts.peer_rejected || facts.peer_writes_slot || facts.peer_outlived_links) return false;
    if (!facts.has_state || facts.starting || std::ranges::any_of(found.peer.links, &LinkStatus::up)) return false;
    // The other faults of a disk mean a wrong key or a wrong disk, or they pass after a wait.
    bool const disk_is_lost = facts.disk_fault == DiskFault::unreachable || facts.disk_fault == DiskFault::no_vote ||
                              facts.disk_fault == DiskFault::refused;
    return facts.vote_returned || found.status.quorum.state != QuorumState::failed || disk_is_lost;
}

Advice force_advice(Findings const& found) {
    std::string const& peer = found.peer.name;
    if (found.facts.peer_outlived_links)
        return fmt::format(" {} was still running after the links failed, so check that node first.", peer);
    return force_is_an_option(found) ? " " + advice_to_continue_alone(peer) : Advice();
}

Advice advice_to_start_peer(Findings const& found) {
    return fmt::format("Start {}, or restore a link to that node.", found.peer.name) + force_advice(found);
}

// A reboot or a short repair needs no word about a new machine.
Advice advice_on_dead_peer(Findings const& found) {
    constexpr std::int64_t long_absence_ms = 600'000;
    std::string const& peer = found.peer.name;
    Advice advice = advice_from(
        "Check that {} has power. If it has, '{}' on that node shows why clusterd has failed. If clusterd runs, check {}.",
        {peer, shell_step(failure_log_command, First::nothing, peer), link_advice(found)});
    std::int64_t const silence_ms = last_heartbeat_ms(found.peer);
    if (!holds_permit(found.status) || (silence_ms >= 0 && silence_ms < long_absence_ms)) return advice;
    return advice + advice_from(" If {} is lost for good, give a new machine its name, its addresses and clusterd, and run: {}",
                                {peer, ctl_step("replace-node " + peer, First::machine_replaced)});
}

void report_split(Findings& found) {
    std::string const& peer = found.peer.name;
    auto const& slot = found.status.quorum.slots[at(other(found.status.self))];
    std::string effect = "No group can fail over to the other node.";
    if (!holds_permit(found.status)) {
        bool const peer_won = slot && slot->state == Role::alone;
        effect = peer_won ? fmt::format("{} holds the {} and runs the groups, so this node runs nothing.", peer, found.third_vote())
                          : fmt::format("Neither node holds the {} yet.", found.third_vote());
    }
    found.add(Cause::split,
              fmt::format("{} is running and writes to the {}, but that node's heartbeats do not arrive on any link ({}). {}", peer,
                          found.third_vote(), heartbeat_text(last_heartbeat_ms(found.peer)), effect),
              fmt::format("Check {}. The nodes rejoin automatically. The status on {} may name a fault of its interface.",
                          link_advice(found), peer));
}

bool second_owner_is_possible(Findings const& found) {
    bool const by_gateway = found.status.quorum.tiebreaker.kind == TiebreakerSpec::Kind::gateway && holds_permit(found.status);
    return by_gateway && !found.has(Cause::only_vote) && !found.has(Cause::quorum_forced) && !found.has(Cause::one_way_links);
}

bool is_being_updated(Status const& status) {
    return std::ranges::count(status.typed_warnings, Cause::updating, &Finding::cause) > 0;
}

void report_silent_peer(Findings& found) {
    std::string const& peer = found.peer.name;
    StatusFacts const& facts = found.facts;
    if (facts.peer_rejected) {
        found
            .add(Cause::peer_rejected,
                 fmt::format("Packets arrive from the address of {}, but this node rejects the packets.", peer),
                 "Check that both nodes have the same key file, cluster name and links. Also check that the node names differ.")
            .summary = fmt::format("the heartbeats of {} are rejected", peer);
    } else if (facts.peer_writes_slot) {
        report_split(found);
    } else if (facts.peer_stopped_wall_ms != 0 && found.peer.paused && is_being_updated(found.status)) {
        std::string const what = fmt::format("{} is restarting for the update", peer);
        found.add(Cause::peer_stopped, what + ". Until it is back, nothing can fail over.", "Wait for the update to continue.")
            .summary = what;
    } else if (facts.peer_stopped_wall_ms != 0) {
        std::string const what = fmt::format("{} was stopped by an operator at {}", peer, found.time(facts.peer_stopped_wall_ms));
        found
            .add(Cause::peer_stopped,
                 what + " (systemctl stop, a reboot or a shutdown). Until that node is back, nothing can fail over to that node.",
                 advice_from("When your maintenance work is done, run on {}: {}",
                             {peer, shell_step("systemctl start clusterd", First::work_done, peer)}))
            .summary = what;
    } else if (second_owner_is_possible(found)) {
        found
            .add(
                Cause::peer_down,
                fmt::format("{0} does not respond ({1}). The gateway cannot show whether {0} is off. If {0} is running and reaches "
                            "the gateway too, a second owner is possible: groups without shared data may be running on both nodes.",
                            peer, heartbeat_text(last_heartbeat_ms(found.peer))),
                fmt::format("Check whether {} is running. If it is, check {}.", peer, link_advice(found)))
            .summary = peer + " does not respond, and a second owner is possible";
    } else {
        std::string const what = peer + (found.peer.state == NodeState::down ? " is down" : " does not respond");
        found
            .add(Cause::peer_down,
                 fmt::format("{} ({}): nothing can fail over to that node.", what, heartbeat_text(last_heartbeat_ms(found.peer))),
                 advice_on_dead_peer(found))
            .summary = what;
    }
    found.all.back().node = peer;
}

void report_no_quorum(Findings& found) {
    std::string const& peer = found.peer.name;
    std::string const what =
        found.self.name + " has no permit to run resources and runs nothing: this node needs the other node " + peer;
    if (found.status.quorum.tiebreaker.kind != TiebreakerSpec::Kind::none) {
        if (found.has(Cause::fencing)) return;
        found.add(Cause::no_quorum, what + ". " + why_tiebreaker_gives_no_permit(found), advice_to_start_peer(found)).summary =
            fmt::format("{} does not respond, and this node may not run without that node", peer);
        return;
    }
    if (found.status.quorum.state == QuorumState::none) {
        found.add(Cause::no_quorum, what + ", because the cluster has no quorum disk.", advice_to_start_peer(found)).summary =
            fmt::format("{} does not respond, and there is no quorum disk", peer);
        return;
    }
    std::string const vote = found.third_vote();
    std::string const next = found.facts.disk_fault == DiskFault::no_vote
                                 ? fmt::format("Start {}, or restore a link to that node.", peer)
                                 : fmt::format("Restore the {} or a link to {}.", vote, peer);
    found.add(Cause::no_quorum, fmt::format("{} or the {}, and has neither.", what, vote), next + force_advice(found)).summary =
        fmt::format("neither {} nor the {} is available", peer, vote);
}

// This node has no permit, and the peer shows no sign of life.
void explain_waiting_alone(Findings& found) {
    std::string const& peer = found.peer.name;
    StatusFacts const& facts = found.facts;
    QuorumState const disk = found.status.quorum.state;
    if (facts.vote_returned) {
        for (auto& finding : found.all) {
            if (finding.cause != Cause::vote_returned) continue;
            finding.advise(advice_to_start_peer(found));
        }
    } else if (disk != QuorumState::ok && disk != QuorumState::slow) {
        // Before the first decision, the disk's own finding is the whole explanation.
        if (facts.has_state || disk == QuorumState::none) report_no_quorum(found);
    } else if (facts.has_vote || (!facts.has_state && !facts.disk_has_history)) {
        found.add(Cause::arbitrating,
                  fmt::format("{} is claiming the {}, to run without {}.", found.self.name, found.third_vote(), peer));
    } else {
        found.add(Cause::no_vote,
                  fmt::format("The state directory of {} is new, but the {} belongs to a cluster that has run before. "
                              "This node has no vote for quorum until this node has joined {}.",
                              found.self.name, found.third_vote(), peer),
                  fmt::format("Start clusterd on {0} and check the links. If {0} was reinstalled too, 'clusterctl status' then "
                              "shows the next step.",
                              peer));
    }
}

bool any_cause_up_to(Findings const& found, Cause last) {
    return std::ranges::any_of(found.all, [last](Finding const& finding) { return !ranks_before(last, finding.cause); });
}

void examine_contact(Findings& found) {
    std::string const& peer = found.peer.name;
    bool const permitted = holds_permit(found.status);
    bool const sign_of_life = found.facts.peer_rejected || found.facts.peer_writes_slot;
    Advice const ask_peer = advice_from("If this state lasts more than a few seconds, run '{}' on {}.",
                                        {ctl_step("status", First::nothing, peer), peer});
    if (found.has(Cause::starting) && !sign_of_life) return;
    if (!found.peer_heard()) {
        if (found.has(Cause::one_way_links)) return;
        bool const explained = any_cause_up_to(found, Cause::permit_released) || !found.facts.disk_checked;
        report_silent_peer(found);
        if (!permitted && !sign_of_life && !explained) explain_waiting_alone(found);
    } else if (!permitted && !any_cause_up_to(found, Cause::quorum_unusable)) {
        found.add(Cause::joining, fmt::format("Heartbeats arrive from {}, but the nodes have not joined yet.", peer), ask_peer);
    } else if (permitted && found.peer.state == NodeState::seeking && !found.has(Cause::peer_released_permit) &&
               !any_cause_up_to(found, Cause::sync_blocked)) {
        Finding& finding = found.add(
            Cause::peer_seeking,
            peer + " is trying to get quorum (seeking). That node has no permit to run resources and runs nothing yet.", ask_peer);
        finding.summary = peer + " is seeking";
        finding.node = peer;
    }
}

void examine_node(Findings& found, NodeStatus const& node) {
    auto const add = [&](Cause cause, std::string const& what, char const* rest, Advice next) {
        Finding& finding = found.add(cause, node.name + what + rest, std::move(next));
        finding.summary = node.name + what;
        finding.node = node.name;
    };
    if (node.leaving)
        add(Cause::node_stopping, " is being stopped", ": the node's groups move to the other node or go offline.", {});
    // An update's own finding says what to do about its pause.
    bool const in_update = std::ranges::any_of(found.status.typed_warnings, [](Finding const& warning) {
        return warning.cause == Cause::updating || warning.cause == Cause::update_stopped;
    });
    if ((node.paused || node.state == NodeState::paused) && !in_update) {
        add(Cause::node_paused, " is paused", ": no group moves to that node.",
            "When your maintenance work is done: " + ctl_step("resume " + node.name, First::work_done));
    }
    if (node.flapping) {
        add(Cause::node_flapping, " was lost three times within an hour", ": no group fails back to that node.",
            "Find the cause in the node's journal, then run: " + ctl_step("resume " + node.name, First::cause_removed));
    }
}

void examine_links(Findings& found) {
    if (!found.peer_heard() || found.facts.starting) return;
    for (std::size_t i = 0; i < std::min(found.self.links.size(), found.peer.links.size()); ++i) {
        LinkStatus const& far = found.peer.links[i];
        if (far.up) continue;
        found.add(
            Cause::link_down,
            fmt::format("Link {} to {} is down ({}).", found.self.links[i].address, far.address, heartbeat_text(far.last_heard_ms)),
            fmt::format("Check the link's cable, switch and firewall (UDP and TCP port {}).", found.facts.port));
    }
}

// A daemon that has just started has not yet heard from its peer, read the disk, or probed its resources.
bool still_starting(Findings const& found) {
    if (!found.facts.starting) return false;
    if (!holds_permit(found.status) || (found.status.role == Role::joined && !found.peer_heard())) return true;
    auto const not_probed = [](GroupStatus const& g) { return !g.owner || g.state == GroupState::unknown; };
    return std::ranges::any_of(found.status.groups, not_probed);
}

}  // namespace

void examine_pair(Findings& found) {
    if (still_starting(found) && !found.self.leaving) {
        found.add(Cause::starting, fmt::format("clusterd has just started on {}, and is contacting {} and checking the resources.",
                                               found.self.name, found.peer.name));
    }
    for (auto const& node : found.status.nodes) examine_node(found, node);
    examine_contact(found);
    examine_links(found);
}

}  // namespace clusterd::diagnosing
