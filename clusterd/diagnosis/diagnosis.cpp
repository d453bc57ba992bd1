// Collects the findings, and chooses the root cause among them.
#include "clusterd/diagnosis/diagnosis_parts.hpp"
#include "clusterd/diagnosis/failover_verdict.hpp"
#include "clusterd/diagnosis/general_advice.hpp"
#include "clusterd/diagnosis/problems.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd {
namespace diagnosing {

Finding& Findings::add(Cause cause, std::string message, Advice next) {
    CauseInfo const& info = cause_info(cause);
    ++counts_[cause];
    return all.emplace_back(Finding{.cause = cause,
                                    .message = std::move(message),
                                    .next = std::move(next.text),
                                    .severity = info.severity,
                                    .summary = std::string(info.summary),
                                    .steps = std::move(next.steps)});
}

std::string age_text(std::int64_t ms) {
    if (ms < 1000) return fmt::format("{} ms", ms);
    if (ms < 120'000) return fmt::format("{} s", ms / 1000);
    if (ms < 7'200'000) return fmt::format("{} min", ms / 60'000);
    return ms < 172'800'000 ? fmt::format("{} h", ms / 3'600'000) : fmt::format("{} d", ms / 86'400'000);
}

std::string counted(std::size_t number, std::string_view singular) {
    return fmt::format("{} {}{}", number, singular, number == 1 ? "" : "s");
}

namespace {

void add_warnings(Findings& found) {
    Status const& status = found.status;
    for (auto const& warning : status.typed_warnings) {
        Finding& finding = found.add(warning.cause, warning.message, warning.advice());
        finding.group = warning.group;
        finding.requests_fail = warning.requests_fail;
        finding.hinders = warning.hinders;
        finding.node = warning.node;
        finding.about = warning.resource;
        finding.fault = warning.fault;
        finding.device = warning.device;
        finding.loss_ms = warning.loss_ms;
        finding.at_wall_ms = warning.at_wall_ms;
        if (warning.at_wall_ms != 0) finding.when = fmt::format(" That was at {}.", found.time(warning.at_wall_ms));
        finding.message += finding.when;
        if (warning.fault == FaultKind::writes_suspended) finding.summary = "a mirror waits for the cluster's permission";
        if (warning.fault == FaultKind::manual_failover) {
            finding.summary = "a group has manual failover only";
            finding.next = planned_verdict({.vote = ThirdVote::gateway, .has_data = true}).next;
        }
        if (warning.cause == Cause::storage_failed && !warning.node.empty())
            finding.summary = fmt::format("a disk of {} has failed or is full", warning.node);
    }
    for (auto const& line : status.warnings) {
        auto const is_typed = [&line](Finding const& warning) { return warning.line() == line; };
        if (std::ranges::none_of(status.typed_warnings, is_typed)) found.add(Cause::other, line);
    }
}

// An operator may otherwise restart that machine too.
void warn_of_last_vote(Findings& found) {
    Status const& status = found.status;
    if (status.permit != PermitSource::alone || status.quorum.disk.empty() || found.has(Cause::only_vote) ||
        found.has(Cause::quorum_forced))
        return;
    std::string const& group = status.facts.group_open_to_peer;
    std::string const reason =
        group.empty() ? "" : fmt::format(" That is because {} could still take over {}.", found.peer.name, group);
    for (Finding& finding : found.all)
        if (finding.cause == Cause::peer_stopped || finding.cause == Cause::peer_down)
            finding.message += fmt::format(" The services now depend on the {}, and stop if it becomes unavailable.{}",
                                           found.third_vote(), reason);
}

bool is_changing(GroupStatus const& group) {
    bool const pending = group.state == GroupState::online_pending || group.state == GroupState::offline_pending;
    return pending || group.draining_to || (!group.wanted_online && group.state == GroupState::online);
}

bool cannot_decide(Findings const& found) {
    return found.has(Cause::sync_blocked) || found.has(Cause::mtu_mismatch) || found.has(Cause::peer_not_storing);
}

void add_general_advice(Findings& found) {
    for (Finding& finding : found.all)
        if (finding.next.empty()) finding.advise(finding.advice() + general_advice(finding));
}

Impact impact_of(Findings const& found) {
    auto const& groups = found.status.groups;
    if (found.has(Cause::starting)) return Impact::starting;
    if (!holds_permit(found.status)) return Impact::no_permit;
    if (std::ranges::any_of(groups, [&found](GroupStatus const& each) { return is_down(found, each); }))
        return Impact::groups_offline;
    if (found.has(Cause::resource_waiting) || found.has(Cause::commits_blocked)) return Impact::waiting;
    if (std::ranges::any_of(groups, is_changing) && !cannot_decide(found)) return Impact::changing;
    if (std::ranges::any_of(found.all, prevents_failover, &Finding::cause)) return Impact::no_failover;
    auto const matters = [](Finding const& finding) { return finding.severity != Severity::info; };
    return std::ranges::any_of(found.all, matters) ? Impact::at_risk : Impact::none;
}

// Whether the finding explains why a group is offline. A lost peer or disk does not explain a resource that failed on this node.
bool explains_offline_group(Findings const& found, Finding const& finding) {
    auto const& groups = found.status.groups;
    bool const of_storage = finding.cause == Cause::storage_failed || finding.cause == Cause::storage_stalled;
    if (of_storage || finding.cause == Cause::fault_follows || is_start_problem(finding.cause)) {
        return std::ranges::any_of(groups,
                                   [&](GroupStatus const& group) { return group.name == finding.group && is_amiss(group); });
    }
    if (finding.cause == Cause::group_pinned) return true;
    if (finding.cause == Cause::outdated_replica) return finding.severity == Severity::error;
    if (needs_choice_of_copy(finding.cause)) return true;
    if (!prevents_failover(finding.cause) || (finding.cause == Cause::node_stopping && cannot_decide(found))) return false;
    bool const about_peer =
        finding.cause == Cause::peer_down || finding.cause == Cause::peer_stopped || finding.cause == Cause::split;
    auto const owned_by_peer = [&](GroupStatus const& group) { return is_amiss(group) && group.owner != found.status.self; };
    bool const lacks_data =
        found.has(Cause::outdated_replica) || found.has(Cause::no_current_copy) || found.has(Cause::copy_unknown);
    return !about_peer || (std::ranges::any_of(groups, owned_by_peer) && !lacks_data);
}

bool explains(Findings const& found, Impact impact, Finding const& finding) {
    switch (impact) {
        case Impact::no_permit:
            return may_withhold_permit(finding.cause);
        case Impact::groups_offline:
            return explains_offline_group(found, finding);
        case Impact::waiting:
            return finding.cause == Cause::resource_waiting || finding.cause == Cause::commits_blocked;
        case Impact::no_failover:
            return prevents_failover(finding.cause);
        default:
            return true;
    }
}

// A fault of an address or interface is a mere risk while another link works, and otherwise the reason for the lost contact.
void prefer_fault_of_link(Findings& found) {
    if (found.all.empty()) return;
    Cause const root = found.all.front().cause;
    bool const peer_runs = is_broken_link(root) || root == Cause::split || root == Cause::joining || root == Cause::peer_seeking;
    bool const only_link_is_silent = (root == Cause::no_quorum || root == Cause::peer_down) && found.self.links.size() == 1;
    auto const fault = std::ranges::find_if(found.all, [&](Finding const& finding) {
        bool const of_address = finding.cause == Cause::node_address_conflict || finding.cause == Cause::link_address_missing;
        return of_address ? peer_runs || only_link_is_silent : peer_runs && finding.cause == Cause::link_flapping;
    });
    if (fault != found.all.end()) std::rotate(found.all.begin(), fault, fault + 1);
}

}  // namespace

bool awaits_first_report(Findings const& found, GroupStatus const& group) {
    return group.state == GroupState::unknown && group.owner == other(found.status.self) && found.status.role == Role::joined &&
           (found.has(Cause::sync_blocked) || found.has(Cause::mtu_mismatch));
}

bool is_down(Findings const& found, GroupStatus const& group) {
    if (awaits_first_report(found, group)) return false;
    bool const is_pending = group.state == GroupState::online_pending || group.state == GroupState::offline_pending;
    bool const is_halfway = is_pending || (group.draining_to && group.state != GroupState::online);
    return is_amiss(group) || (group.wanted_online && is_halfway && (cannot_decide(found) || found.has(Cause::decision_blocked)));
}

}  // namespace diagnosing

// What is left of a permit after the freeze serves nobody.
bool holds_permit(Status const& status) {
    if (status.role == Role::seeking && std::ranges::count(status.typed_warnings, Cause::groups_frozen, &Finding::cause) > 0)
        return false;
    return status.permit != PermitSource::none && status.permit_remaining_ms > 0;
}

bool is_amiss(GroupStatus const& group) {
    bool const pending = group.state == GroupState::online_pending || group.state == GroupState::offline_pending;
    auto const is_held = [](ResourceStatus const& resource) { return resource.hold.has_value(); };
    auto const is_as_ordered = [&](ResourceStatus const& resource) {
        return is_held(resource) || resource.report.state == ResourceState::online;
    };
    if (std::ranges::any_of(group.resources, is_held) && std::ranges::all_of(group.resources, is_as_ordered)) return false;
    return group.wanted_online && !pending && group.state != GroupState::online && !group.draining_to;
}

std::int64_t last_heartbeat_ms(NodeStatus const& node) {
    std::int64_t newest = -1;
    for (auto const& link : node.links) {
        if (link.last_heard_ms >= 0 && (newest < 0 || link.last_heard_ms < newest)) newest = link.last_heard_ms;
    }
    return newest;
}

Diagnosis diagnose(Status const& status, TimeText const& time_text, std::size_t most_per_cause) {
    using namespace diagnosing;
    Findings found(status, time_text, most_per_cause);
    add_warnings(found);
    examine_quorum(found);
    examine_pair(found);
    warn_of_last_vote(found);
    examine_groups(found);
    add_general_advice(found);
    // Of past events, the newest comes first.
    std::ranges::stable_sort(found.all, {}, [](Finding const& each) { return std::pair(each.cause, -each.at_wall_ms); });

    Diagnosis result;
    result.impact = impact_of(found);
    auto const root = std::ranges::find_if(found.all, [&](Finding const& f) { return explains(found, result.impact, f); });
    if (root != found.all.end()) std::rotate(found.all.begin(), root, root + 1);
    prefer_fault_of_link(found);
    auto const frozen = std::ranges::find(found.all, Cause::groups_frozen, &Finding::cause);
    if (frozen != found.all.end() && frozen != found.all.begin()) std::rotate(found.all.begin() + 1, frozen, frozen + 1);
    result.headline = headline_of(found, result.impact);
    result.serving = serves_clients(found, result.impact);
    if (result.impact == Impact::none) {
        result.code = "ok";
    } else {
        bool const outage = result.impact >= Impact::no_permit && result.impact <= Impact::waiting;
        result.severity = outage || std::ranges::any_of(found.all, shows_failed_writes) ? Severity::error : Severity::warning;
        result.code =
            result.impact == Impact::changing || found.all.empty() ? "changing" : cause_info(found.all.front().cause).code;
    }
    result.findings = std::move(found.all);
    return result;
}

}  // namespace clusterd
