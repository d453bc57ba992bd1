// The first line of a status. What the clients meet comes before what the cluster can no longer do.
#include "clusterd/core/model/third_vote.hpp"
#include "clusterd/diagnosis/diagnosis_parts.hpp"
#include "clusterd/diagnosis/failover_verdict.hpp"
#include "clusterd/diagnosis/problems.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::diagnosing {
namespace {

std::string headline_without_permit(Findings const& found, Finding const& root) {
    if (root.cause == Cause::node_stopping || root.cause == Cause::joining) return "no permit: " + root.summary;
    auto const& slot = found.status.quorum.slots[at(other(found.status.self))];
    bool const peer_alive = found.facts.peer_writes_slot || found.has(Cause::one_way_links);
    bool const peer_runs = found.peer.state == NodeState::up || found.peer.state == NodeState::paused ||
                           (peer_alive && slot && slot->state == Role::alone);
    if (!peer_runs && found.has(Cause::groups_frozen)) return fmt::format("NO QUORUM: groups are frozen ({})", root.summary);
    if (!peer_runs) return "NO QUORUM: " + root.summary;
    return fmt::format("SPLIT: {} keeps running, this node may run nothing ({})", found.peer.name, root.summary);
}

// Everything that an operator ordered and may have forgotten.
std::string orders_text(Findings const& found) {
    std::string text;
    for (auto const& finding : found.all) {
        if (!is_operators_order(finding.cause)) continue;
        text += (text.empty() ? "" : ", ") + finding.summary;
    }
    return text;
}

bool is_about_hold(Finding const& finding) {
    return !finding.resource.empty() && (finding.cause == Cause::unit_held || finding.cause == Cause::hold_forgotten ||
                                         finding.cause == Cause::hold_interrupted);
}

bool shows_failed_request(Finding const& finding) {
    return finding.requests_fail || finding.cause == Cause::service_unreachable;
}

bool shows_waiting_writes(Findings const& found, Finding const& finding) {
    if (finding.fault != FaultKind::stalled && finding.fault != FaultKind::writes_suspended) return false;
    return std::ranges::any_of(found.status.groups, [&](GroupStatus const& group) {
        return group.name == finding.group && group.wanted_online && group.owner &&
               found.status.nodes[at(*group.owner)].name == finding.node;
    });
}

// What the clients of a group that counts as online meet. It is empty if they are served.
std::string headline_for_clients(Findings const& found) {
    auto const with_group = [](char const* what, Finding const& finding) {
        return fmt::format("{} ({}{})", what, finding.group.empty() ? "" : finding.group + ": ", finding.summary);
    };
    auto const& all = found.all;
    if (auto const waits = std::ranges::find_if(all, [&](Finding const& each) { return shows_waiting_writes(found, each); });
        waits != all.end())
        return with_group("WRITES WAIT", *waits);
    if (auto const disk = std::ranges::find_if(all, shows_failed_writes); disk != all.end())
        return fmt::format("WRITES FAIL ({})", disk->summary);
    auto const failed = std::ranges::find_if(all, shows_failed_request);
    return failed == all.end() ? "" : with_group("REQUESTS FAIL", *failed);
}

std::set<std::string> groups_on_their_way(Findings const& found) {
    std::set<std::string> names;
    for (GroupStatus const& group : found.status.groups)
        if (group.wanted_online && group.state != GroupState::online && !awaits_first_report(found, group))
            names.insert(group.name);
    return names;
}

// The owner's reports come by TCP.
bool has_only_old_reports(Findings const& found) {
    auto const is_on_peer = [&found](GroupStatus const& group) {
        return group.wanted_online && group.owner == other(found.status.self);
    };
    return (found.has(Cause::sync_blocked) || found.has(Cause::mtu_mismatch)) &&
           std::ranges::any_of(found.status.groups, is_on_peer);
}

// Until this node has won the third vote, the peer may win it and keep its groups.
bool only_lacks_contact(Findings const& found) {
    auto const is_known_absent = [&found](GroupStatus const& group) {
        bool const is_unknown = group.state == GroupState::unknown && group.owner == other(found.status.self);
        return group.wanted_online && group.state != GroupState::online && !is_unknown;
    };
    return found.status.role == Role::seeking && std::ranges::none_of(found.status.groups, is_known_absent) &&
           headline_for_clients(found).empty();
}

// A disk's vote needs no network, so the node that has won it may be the one that is cut off.
bool may_be_cut_off(Findings const& found) {
    return (found.has(Cause::split) || found.has(Cause::one_way_links)) &&
           third_vote_of(found.status.quorum.disk, found.status.quorum.tiebreaker) == ThirdVote::disk;
}

std::string headline_without_failover(Findings const& found, Finding const& root) {
    std::string const clients = headline_for_clients(found);
    if (!clients.empty()) return fmt::format("{}, and nothing can fail over ({})", clients, root.summary);
    if (may_be_cut_off(found) && found.has(Cause::client_route))
        return fmt::format("SPLIT: this node runs the groups, but is cut off from {} and from clients", found.peer.name);
    if (root.cause == Cause::split)
        return fmt::format("SPLIT: this node keeps running; {} is running, but all links are down", found.peer.name);
    if (std::set<std::string> const absent = groups_on_their_way(found); !absent.empty())
        return fmt::format("not online: {}, and nothing can fail over ({})", some_groups(absent), root.summary);
    if (has_only_old_reports(found))
        return fmt::format("the state on {} is not known, and nothing can fail over ({})", found.peer.name, root.summary);
    return fmt::format("running, but nothing can fail over ({})", root.summary);
}

std::string headline_of_changes(Findings const& found) {
    if (std::set<std::string> const absent = groups_on_their_way(found); !absent.empty())
        return "changes are in progress; not online: " + some_groups(absent);
    std::string const clients = headline_for_clients(found);
    return clients.empty() ? "changes are in progress" : clients + ", and changes are in progress";
}

// A group that was left offline is no fault, but its clients are not served.
std::string headline_without_fault(std::vector<GroupStatus> const& groups) {
    std::vector<std::string_view> stopped;
    for (GroupStatus const& group : groups)
        if (!group.wanted_online) stopped.push_back(group.name);
    std::set<std::string> manual;
    for (GroupStatus const& group : groups)
        if (group.failover.answer == failover_answer::manual) manual.insert(group.name);
    if (stopped.empty()) return manual.empty() ? "all well" : "all well, but manual failover only for " + some_groups(manual);
    if (stopped.size() == 1) return fmt::format("no fault, but {} is set to offline", stopped.front());
    return fmt::format("no fault, but {} groups are set to offline", stopped.size());
}

}  // namespace

bool shows_failed_writes(Finding const& finding) {
    return finding.requests_fail && (finding.cause == Cause::storage_failed || finding.fault == FaultKind::writes_refused);
}

std::string headline_of(Findings const& found, Impact impact) {
    auto const& groups = found.status.groups;
    if (impact == Impact::none) return headline_without_fault(groups);
    if (impact == Impact::changing) return headline_of_changes(found);
    if (impact == Impact::starting) return "starting";
    if (found.all.empty()) return "NO QUORUM: this node may run nothing";
    Finding const& root = found.all.front();
    switch (impact) {
        case Impact::no_permit:
            return headline_without_permit(found, root);
        case Impact::groups_offline:
            if (only_lacks_contact(found)) return fmt::format("the state on {} is not known ({})", found.peer.name, root.summary);
            return fmt::format("{} of {} not online ({})",
                               std::ranges::count_if(groups, [&found](GroupStatus const& each) { return is_down(found, each); }),
                               counted(groups.size(), "group"), root.summary);
        case Impact::waiting:
            return std::ranges::count(found.all, FaultKind::writes_refused, &Finding::fault) == 0 ? root.summary
                                                                                                  : headline_for_clients(found);
        case Impact::no_failover:
            return headline_without_failover(found, root);
        default:
            break;
    }
    // Failed requests are to be expected then.
    if (auto const held = std::ranges::find_if(found.all, is_about_hold);
        held != found.all.end() && !ranks_before(root.cause, Cause::hold_interrupted))
        return "HELD: " + held->summary;
    if (std::string clients = headline_for_clients(found); !clients.empty()) return clients;
    return is_operators_order(root.cause) ? "running; " + orders_text(found) : "running, but " + root.summary;
}

std::optional<bool> serves_clients(Findings const& found, Impact impact) {
    if (impact == Impact::starting || impact == Impact::no_permit) return std::nullopt;
    if (impact == Impact::none) return true;
    if (impact == Impact::groups_offline && only_lacks_contact(found)) return std::nullopt;
    if (impact == Impact::groups_offline || impact == Impact::waiting || !groups_on_their_way(found).empty() ||
        !headline_for_clients(found).empty())
        return false;
    // A check that is degraded or slow shows neither that clients are served nor that they are not.
    bool const is_in_doubt = has_only_old_reports(found) || may_be_cut_off(found) || found.has(Cause::resource_unhealthy);
    return is_in_doubt ? std::nullopt : std::optional(true);
}

}  // namespace clusterd::diagnosing
