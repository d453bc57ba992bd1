#include "clusterd/diagnosis/problems.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/core/model/third_vote.hpp"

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
    return has_cause_among(finding, {Cause::storage_failed, Cause::storage_stalled}) && !finding.node.empty();
}

bool is_lost_contact(Finding const& finding) {
    return (finding.cause >= Cause::peer_rejected && finding.cause <= Cause::sync_blocked) ||
           has_cause_among(finding, {Cause::split, Cause::peer_stopped, Cause::peer_down});
}

bool is_vote_fault(Finding const& finding) {
    return finding.cause >= Cause::quorum_new && finding.cause <= Cause::quorum_unusable;
}

// As an error, such a finding has a next step of its own.
bool is_lagging_copy(Finding const& finding) {
    return has_cause_among(finding, {Cause::data_not_copied, Cause::outdated_replica, Cause::replica_not_current}) &&
           finding.severity < Severity::error;
}

// The released format of an inspection has no causes, so only its words tell.
bool is_inspection_about(Finding const& finding, std::string const& words) {
    return finding.cause == Cause::standby_not_ready && finding.message.find(words) != std::string::npos;
}

bool follows_from_disk(Status const& status, Finding const& disk, Finding const& finding) {
    if (!finding.group.empty() && finding.group != disk.group && finding.cause != Cause::standby_not_ready) return false;
    if (is_lagging_copy(finding) || finding.cause == Cause::group_held) return true;
    if (has_cause_among(finding, {Cause::resource_waiting, Cause::resource_unhealthy, Cause::resource_restarted}))
        return !disk.hinders;
    if (has_cause_among(finding, {Cause::state_unwritable, Cause::history_unwritable}))
        return disk.node == status.nodes[at(status.self)].name;
    if (has_cause_among(finding, {Cause::trial_failed, Cause::files_failing, Cause::files_behind})) return disk.hinders.has_value();
    return finding.node == disk.node && (finding.cause == Cause::storage_filling || is_inspection_about(finding, " is full") ||
                                         is_inspection_about(finding, "read-only") || is_inspection_about(finding, "be written"));
}

bool may_have_consequences(Finding const& finding) {
    return is_disk_fault(finding) || is_lost_contact(finding) || is_vote_fault(finding) ||
           has_cause_among(finding, {Cause::data_not_copied, Cause::outdated_replica, Cause::filesystem_damaged});
}

bool follows_from(Status const& status, Finding const& cause, Finding const& finding) {
    if (is_disk_fault(cause)) return follows_from_disk(status, cause, finding);
    if (cause.cause == Cause::filesystem_damaged) return finding.cause == Cause::group_offline && finding.group == cause.group;
    if (is_lost_contact(cause)) return is_lagging_copy(finding) || finding.cause == Cause::resource_stale;
    if (is_vote_fault(cause)) return is_inspection_of_vote(status, finding);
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
    std::string const own = " on " + finding.node;
    if (auto const place = message.find(own); place != std::string::npos) message.replace(place, own.size(), " on both nodes");
    return message;
}

bool is_on_both_nodes(Finding const& finding, std::vector<Finding> const& findings) {
    auto const repeats = [&finding](Finding const& each) {
        return each.cause == finding.cause && each.resource == finding.resource && each.node != finding.node &&
               each.next == finding.next && message_on_both_nodes(each) == message_on_both_nodes(finding);
    };
    return may_repeat_on_peer(finding) && std::ranges::any_of(findings, repeats);
}

// After a failover, each directory reports "NODE has taken over PATH from its copy, and up to 3 s ...". The released format has
// only these words. This returns those from the number on, or nothing for another finding.
std::string_view extent_of_loss(Finding const& finding) {
    constexpr std::string_view before = " from its copy, and up to ";
    std::size_t const place = finding.cause == Cause::data_missing ? finding.message.rfind(before) : std::string::npos;
    return place == std::string::npos ? std::string_view() : std::string_view(finding.message).substr(place + before.size());
}

std::string node_after_loss(Finding const& finding) {
    return finding.message.substr(0, finding.message.find(' '));
}

std::string message_of_losses(GroupedProblem const& problem, std::vector<Finding> const& findings) {
    auto const by_number = [&findings](std::size_t place) {
        std::string_view const extent = extent_of_loss(findings[place]);
        return std::pair(extent.size(), extent);
    };
    Finding const& largest = findings[std::ranges::max(problem.findings, {}, by_number)];
    return fmt::format("{} has taken over several directories from their copies, and up to {}", node_after_loss(largest),
                       extent_of_loss(largest));
}

// Findings with the same key say the same about different groups.
std::tuple<Cause, std::string, std::string> repetition_key(Finding finding, std::vector<Finding> const& findings) {
    if (is_on_both_nodes(finding, findings)) {
        finding.message = message_on_both_nodes(finding);
        finding.node.clear();
    }
    if (!extent_of_loss(finding).empty()) return {finding.cause, node_after_loss(finding), ""};
    bool const ignores_message = is_disk_fault(finding) || (finding.cause == Cause::outdated_replica && is_lagging_copy(finding));
    std::string const text = ignores_message ? finding.next.substr(0, (finding.next + " ").find(". ")) : finding.line();
    return {finding.cause, finding.node, without_name(without_name(text, finding.resource), finding.group)};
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
        auto const found = direct != nullptr ? std::ranges::find(findings, direct->message, &Finding::message) : findings.end();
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
    auto const& warnings = status.typed_warnings;
    auto const own = std::ranges::find(warnings, finding.message, &Finding::message);
    if (own == warnings.end() || own->resource.empty()) return nullptr;
    auto const direct = std::ranges::find_if(warnings, [&](Finding const& each) {
        bool const is_measured = has_cause_among(
            each, {Cause::answer_changed, Cause::http_status_changed, Cause::certificate_expired, Cause::back_end_unreachable});
        bool const is_direct = (each.cause == Cause::standby_not_ready && each.definite) ||
                               (finding.cause == Cause::trial_failed ? is_measured : each.cause == Cause::trial_failed);
        return is_direct && each.resource == own->resource;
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
        if (is_disk_fault(finding) && finding.next.starts_with(problem.finding.next)) problem.finding.next = finding.next;
        // Another path may be on another disk.
        if (is_disk_fault(finding) && problem.finding.message.find(finding.message) == std::string::npos)
            problem.finding.message += " " + finding.message;
    }
    for (GroupedProblem& problem : problems)
        if (problem.findings.size() > 1 && !extent_of_loss(problem.finding).empty())
            problem.finding.message = message_of_losses(problem, findings);
    return problems;
}

bool is_inspection_of_vote(Status const& status, Finding const& finding) {
    return is_inspection_about(finding, disk_or_witness(status.quorum.disk) + " can't be used");
}

bool is_advice_on_gateway(Finding const& finding) {
    return finding.cause == Cause::config_advice &&
           finding.message.find("with a gateway as the third vote, this group does not fail over") != std::string::npos;
}

std::string some_groups(std::set<std::string> const& names) {
    constexpr std::size_t most = 8;
    if (names.size() <= most) return fmt::format("{}", fmt::join(names, ", "));
    return fmt::format("{} and {} more", fmt::join(names.begin(), std::next(names.begin(), most), ", "), names.size() - most);
}

std::string message_with_groups(GroupedProblem const& problem) {
    std::string const& message = problem.finding.message;
    if (is_lost_contact(problem.finding)) return message;  // It affects all groups.
    if (problem.groups.empty() || (problem.groups.size() == 1 && message.find(*problem.groups.begin()) != std::string::npos))
        return message;
    return fmt::format("{}. This affects {}.", trim_end(message, ". "), some_groups(problem.groups));
}

}  // namespace clusterd
