#include "clusterd/diagnosis/problems.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/diagnosis/general_advice.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <tuple>

namespace clusterd {
namespace {

bool has_cause_among(Finding const& finding, std::initializer_list<Cause> causes) {
    return std::ranges::count(causes, finding.cause) > 0;
}

bool is_disk_fault(Finding const& finding) {
    return has_cause_among(finding, {Cause::storage_failed, Cause::storage_stalled}) && !finding.node.empty() &&
           finding.fault != FaultKind::writes_suspended;
}

// As an error, such a finding has a next step of its own.
bool is_lagging_copy(Finding const& finding) {
    return has_cause_among(finding, {Cause::data_not_copied, Cause::outdated_replica, Cause::replica_not_current}) &&
           finding.severity < Severity::error;
}

bool is_inspection_of_disk(Finding const& finding) {
    return finding.cause == Cause::standby_not_ready &&
           (finding.fault == FaultKind::full || finding.fault == FaultKind::read_only || finding.fault == FaultKind::io_error);
}

bool follows_from_disk(Status const& status, Finding const& disk, Finding const& finding) {
    if (!finding.group.empty() && finding.group != disk.group && finding.cause != Cause::standby_not_ready) return false;
    if (is_lagging_copy(finding) || finding.cause == Cause::group_held) return true;
    if (has_cause_among(finding, {Cause::resource_waiting, Cause::resource_unhealthy, Cause::resource_restarted}))
        return !disk.hinders;
    if (has_cause_among(finding, {Cause::state_unwritable, Cause::history_unwritable}))
        return disk.node == status.nodes[at(status.self)].name;
    if (has_cause_among(finding, {Cause::trial_failed, Cause::files_failing, Cause::files_behind})) return disk.hinders.has_value();
    bool const is_other_disk = !finding.device.empty() && !disk.device.empty() && finding.device != disk.device;
    return finding.node == disk.node && !is_other_disk &&
           (finding.cause == Cause::storage_filling || is_inspection_of_disk(finding));
}

// A disk that was added to a data directory is also what its copy leaves out.
bool is_about_same_data(Finding const& state, Finding const& copy) {
    return copy.cause == Cause::data_not_copied && !state.about.empty() && copy.about == state.about && copy.node == state.node;
}

bool may_have_consequences(Finding const& finding) {
    return finding.cause == Cause::state_unprotected || is_disk_fault(finding) || is_lost_contact(finding.cause) ||
           is_vote_fault(finding.cause) ||
           has_cause_among(finding,
                           {Cause::data_not_copied, Cause::outdated_replica, Cause::filesystem_damaged, Cause::quorum_forced});
}

bool follows_from(Status const& status, Finding const& cause, Finding const& finding) {
    if (is_disk_fault(cause)) return follows_from_disk(status, cause, finding);
    if (cause.cause == Cause::state_unprotected) return is_about_same_data(cause, finding);
    if (cause.cause == Cause::filesystem_damaged) return finding.cause == Cause::group_offline && finding.group == cause.group;
    // Their own advice, to bring the peer back, is dangerous without the warning.
    if (cause.cause == Cause::quorum_forced) return has_cause_among(finding, {Cause::peer_down, Cause::peer_stopped});
    if (is_lost_contact(cause.cause))
        return is_lagging_copy(finding) || finding.cause == Cause::resource_stale || finding.fault == FaultKind::writes_suspended;
    if (is_vote_fault(cause.cause)) return finding.cause == Cause::standby_not_ready && finding.fault == FaultKind::vote_unusable;
    if (cause.cause == Cause::outdated_replica)
        return !is_lagging_copy(cause) && finding.cause == Cause::group_offline && finding.group == cause.group;
    return finding.cause == Cause::outdated_replica && is_lagging_copy(finding) && finding.group == cause.group;
}

// It leaves out each word that begins with the name, such as "web" and "web-ip".
std::string without_name(std::string_view text, std::string const& name) {
    if (name.empty()) return std::string(text);
    std::string rest;
    while (!text.empty()) {
        bool const begins_word = rest.empty() || std::isalnum(static_cast<unsigned char>(rest.back())) == 0;
        bool const is_name = begins_word && text.starts_with(name);
        rest += is_name ? '*' : text.front();
        text.remove_prefix(is_name ? name.size() : 1);
    }
    return rest;
}

// A database's settings are kept equal, so both of its servers report the same mistake.
bool may_repeat_on_peer(Finding const& finding) {
    return has_cause_among(finding, {Cause::server_warning, Cause::restart_pending}) && !finding.node.empty();
}

std::string message_on_both_nodes(Finding const& finding) {
    std::string message = finding.message;
    if (auto const place = message.find(" " + finding.node); place != std::string::npos)
        message.replace(place + 1, finding.node.size(), "both nodes");
    return message;
}

bool is_on_both_nodes(Finding const& finding, std::vector<Finding> const& findings) {
    auto const repeats = [&finding](Finding const& each) {
        return each.cause == finding.cause && each.resource == finding.resource && each.node != finding.node &&
               each.next == finding.next && message_on_both_nodes(each) == message_on_both_nodes(finding);
    };
    return may_repeat_on_peer(finding) && std::ranges::any_of(findings, repeats);
}

bool is_loss(Finding const& finding) {
    return finding.cause == Cause::data_missing && finding.loss_ms >= 0;
}

std::string message_of_losses(Status const& status, GroupedProblem const& problem, std::vector<Finding> const& findings) {
    Finding const& largest =
        findings[std::ranges::max(problem.findings, {}, [&findings](std::size_t place) { return findings[place].loss_ms; })];
    std::string const& former = status.nodes[status.nodes[0].name == largest.node ? 1 : 0].name;
    return fmt::format(
        "{} has taken over several directories from their copies, and up to {} s of the last writes on {} may be missing.",
        largest.node, (largest.loss_ms / 1000) + static_cast<int>(largest.loss_ms % 1000 != 0), former);
}

// Findings with the same key say the same about different groups.
std::tuple<Cause, std::string, std::string> repetition_key(Finding finding, std::vector<Finding> const& findings) {
    if (gives_up_peers_data(finding)) return {Cause::no_current_copy, "", ""};
    if (is_loss(finding)) {
        // The directories of one failover start within moments of the newest.
        auto const newest = std::ranges::find_if(findings, [&finding](Finding const& each) {
            return is_loss(each) && each.node == finding.node && each.at_wall_ms - 60'000 <= finding.at_wall_ms;
        });
        return {finding.cause, finding.node, std::to_string(newest->at_wall_ms)};
    }
    if (is_disk_fault(finding))
        return {finding.cause, finding.node, fmt::format("{} {}", static_cast<int>(finding.fault), finding.device)};
    if (finding.cause == Cause::outdated_replica && is_lagging_copy(finding))
        return {finding.cause, finding.node, std::to_string(static_cast<int>(finding.severity))};
    if (is_on_both_nodes(finding, findings)) {
        finding.message = message_on_both_nodes(finding);
        finding.node.clear();
    }
    return {finding.cause, finding.node, without_name(without_name(finding.line(), finding.resource), finding.group)};
}

// A warning about safety comes first. During an outage, so does a pause, because it keeps the groups from the other node.
int urgency_of(Status const& status, GroupedProblem const& problem) {
    if (problem.finding.cause == Cause::quorum_forced) return 0;
    return problem.finding.cause == Cause::node_paused && holds_permit(status) && std::ranges::any_of(status.groups, is_amiss) ? 1
                                                                                                                               : 2;
}

// For each finding, the place of the one that explains it, or its own.
std::vector<std::size_t> explaining_places(Status const& status, std::vector<Finding> const& findings) {
    std::vector<std::size_t> causes;
    std::map<std::string, std::size_t> failed;  // By resource.
    for (std::size_t place = 0; place < findings.size(); ++place) {
        if (may_have_consequences(findings[place])) causes.push_back(place);
        if (findings[place].cause == Cause::resource_failed) failed.emplace(findings[place].resource, place);
    }
    std::map<std::tuple<Cause, std::string, std::string>, std::size_t> first_of_kind;
    std::map<std::string, std::size_t> offline;  // By group. The core's reason comes first.
    auto const explain = [&](std::size_t place) {
        Finding const& finding = findings[place];
        for (std::size_t const cause : causes)
            if (follows_from(status, findings[cause], finding)) return cause;
        if (finding.cause == Cause::resource_restarted && failed.contains(finding.resource)) return failed.at(finding.resource);
        if (finding.cause == Cause::group_offline && !offline.emplace(finding.group, place).second)
            return offline.at(finding.group);
        Finding const* const direct = more_direct_report(status, finding);
        auto const is_direct = [direct](Finding const& each) {
            return each.cause == direct->cause && each.about == direct->resource && each.node == direct->node;
        };
        auto const found = direct != nullptr ? std::ranges::find_if(findings, is_direct) : findings.end();
        if (found != findings.end()) return static_cast<std::size_t>(found - findings.begin());
        return first_of_kind.emplace(repetition_key(finding, findings), place).first->second;
    };
    std::vector<std::size_t> places;
    for (std::size_t place = 0; place < findings.size(); ++place) places.push_back(explain(place));
    return places;
}

}  // namespace

Finding const* more_direct_report(Status const& status, Finding const& finding) {
    if (finding.cause != Cause::trial_failed && finding.cause != Cause::start_failed) return nullptr;
    if (finding.about.empty()) return nullptr;
    auto const& warnings = status.typed_warnings;
    auto const direct = std::ranges::find_if(warnings, [&](Finding const& each) {
        bool const is_measured = has_cause_among(
            each, {Cause::answer_changed, Cause::http_status_changed, Cause::certificate_expired, Cause::back_end_unreachable});
        bool const is_direct = (each.cause == Cause::standby_not_ready && each.definite) ||
                               (finding.cause == Cause::trial_failed ? is_measured : each.cause == Cause::trial_failed);
        return is_direct && each.resource == finding.about;
    });
    return direct == warnings.end() ? nullptr : &*direct;
}

std::vector<GroupedProblem> grouped_problems(Status const& status, std::vector<Finding> const& findings) {
    constexpr int longest_chain = 8;
    std::vector<std::size_t> const explained_by = explaining_places(status, findings);
    std::vector<GroupedProblem> problems;
    std::map<std::size_t, std::size_t> problem_of_cause;
    for (std::size_t place = 0; place < findings.size(); ++place) {
        std::size_t cause = place;
        for (int step = 0; step < longest_chain; ++step) cause = explained_by[cause];
        auto const [entry, is_new] = problem_of_cause.emplace(cause, problems.size());
        if (is_new) problems.push_back({findings[cause], {}, {cause}});
        GroupedProblem& problem = problems[entry->second];
        Finding const& finding = findings[place];
        if (place != cause) problem.findings.push_back(place);
        if (!finding.group.empty()) problem.groups.insert(finding.group);
        problem.finding.severity = std::max(problem.finding.severity, finding.severity);
        if (place == cause && is_on_both_nodes(finding, findings)) problem.finding.message = message_on_both_nodes(finding);
        if (is_disk_fault(finding) && finding.steps.size() > problem.finding.steps.size()) problem.finding.advise(finding.advice());
        // One disk may hold several paths.
        if (is_disk_fault(finding) && problem.finding.message.find(finding.message) == std::string::npos)
            problem.finding.message += " " + finding.message;
    }
    for (GroupedProblem& problem : problems) {
        if (problem.findings.size() == 1 || !is_loss(problem.finding)) continue;
        problem.finding.message = message_of_losses(status, problem, findings) + problem.finding.when;
    }
    std::ranges::stable_sort(problems, {}, [&status](GroupedProblem const& each) { return urgency_of(status, each); });
    return problems;
}

bool must_be_shown(Finding const& finding) {
    return concerns_safety(finding.cause) || finding.fault == FaultKind::logged_error;
}

std::string some_groups(std::set<std::string> const& names) {
    constexpr std::size_t most = 8;
    if (names.size() <= most) return fmt::format("{}", fmt::join(names, ", "));
    return fmt::format("{} and {} more", fmt::join(names.begin(), std::next(names.begin(), most), ", "), names.size() - most);
}

std::string message_with_groups(GroupedProblem const& problem) {
    std::string const& message = problem.finding.message;
    if (is_lost_contact(problem.finding.cause) || problem.finding.cause == Cause::quorum_forced)
        return message;  // It affects all groups.
    if (problem.groups.empty() || (problem.groups.size() == 1 && message.find(*problem.groups.begin()) != std::string::npos))
        return message;
    return fmt::format("{}. This affects {}.", trim_end(message, ". "), some_groups(problem.groups));
}

}  // namespace clusterd
