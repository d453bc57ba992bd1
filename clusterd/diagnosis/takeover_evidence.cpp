// See takeover_evidence.hpp.
#include "clusterd/diagnosis/takeover_evidence.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/warm.hpp"
#include "clusterd/wire/json_fields.hpp"
#include "clusterd/wire/rfc3339.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace clusterd {
namespace {

// What one node has reported, by group.
struct StandbyKnowledge {
    explicit StandbyKnowledge(StandbyReport const* given) : report(given) {
        if (report == nullptr) return;
        for (GroupTrial const& each : report->groups) trials[each.group] = &each.trials;
        if (!report->runs) return;
        for (GroupRun const& each : *report->runs) runs[each.group] = &each;
    }
    StandbyReport const* report;
    std::map<std::string_view, std::vector<TrialStatus> const*> trials;
    std::map<std::string_view, GroupRun const*> runs;
};

bool is_program_of_group(ResourceSpec const& resource) {
    return resource.affects_group && (resource.type == "service" || resource.type == "process");
}

std::string remark_on_untried(GroupSpec const& group, GroupStatus const& status) {
    for (ResourceStatus const& resource : status.resources)
        if (resource.on_standby && resource.on_standby->state == ResourceState::online)
            return resource.name + " already runs there";
    bool has_program = false;
    bool has_check = !group.checks.empty();
    bool only_ports = group.checks.empty();
    for (ResourceSpec const& resource : group.resources) {
        if (!is_program_of_group(resource)) continue;
        has_program = true;
        for (HealthSpec const& check : resource.health) {
            has_check = true;
            only_ports = only_ports && check.type == "tcp" && !check.attributes.contains("expect");
        }
    }
    if (!has_program || !only_ports) return {};
    return has_check ? "its health check only opens a TCP port" : "it has no health check";
}

// Empty if all the group's programs have passed.
std::string remark_on_trials(GroupSpec const& group, std::vector<TrialStatus> const& trials) {
    for (TrialStatus const& trial : trials) {
        if (trial.outcome == trial_outcome::started) return trial.resource + " started in a trial, but its answers were not proven";
        if (trial.outcome == trial_outcome::tested) return trial.resource + " passed only a test of its configuration";
        if (trial.outcome == trial_outcome::not_run) return "a trial could not be run";
        if (trial.outcome != trial_outcome::passed) return "the trial of " + trial.resource + " was inconclusive";
    }
    for (ResourceSpec const& resource : group.resources)
        if (is_program_of_group(resource) && !is_clone(resource) &&
            std::ranges::count(trials, resource.name, &TrialStatus::resource) == 0)
            return resource.name + " has had no trial";
    return {};
}

TrialStatus best_evidence(GroupSpec const& group, GroupStatus const& status, StandbyKnowledge const& known, bool is_hindered) {
    std::vector<TrialStatus> const& trials = status.trials;
    auto const any_is = [&trials](char const* outcome) { return std::ranges::count(trials, outcome, &TrialStatus::outcome) > 0; };
    auto const found = known.runs.find(group.name);
    GroupRun const* const run = found == known.runs.end() ? nullptr : found->second;
    std::string const tried_at = trials.empty() ? "" : trials.front().at;
    std::string remark = trials.empty() ? remark_on_untried(group, status) : remark_on_trials(group, trials);
    bool const has_passed = !trials.empty() && remark.empty();
    if (any_is(trial_outcome::failed)) return {.outcome = evidence_kind::trial_failed, .at = tried_at};
    bool const is_outdated = known.report->outdated && std::ranges::count(*known.report->outdated, group.name) > 0;
    if (is_outdated) remark = "a new trial is due";
    if (is_hindered) remark = "a problem has been found there";
    if (run != nullptr && run->is_unchanged && !is_hindered && !is_outdated)
        return {.outcome = evidence_kind::ran_unchanged, .at = rfc3339(run->ran_ms)};
    if (has_passed) return {.outcome = evidence_kind::trial_passed, .message = remark, .at = tried_at};
    if (run != nullptr) return {.outcome = evidence_kind::ran, .message = remark, .at = rfc3339(run->ran_ms)};
    if (any_is(trial_outcome::passed) || any_is(trial_outcome::started) || any_is(trial_outcome::tested))
        return {.outcome = evidence_kind::trial_partial, .message = remark, .at = tried_at};
    std::int64_t const since = known.report->since_ms.value_or(0);
    return {.outcome = evidence_kind::none, .message = remark, .at = since == 0 ? "" : rfc3339(since)};
}

boost::json::object object_of_evidence(TrialStatus const& evidence) {
    return {{"kind", evidence.outcome},
            {"node", evidence.node},
            {"at", json_fields::text_or_null(evidence.at)},
            {"remark", evidence.message}};
}

}  // namespace

void add_takeover_evidence(Status& status, Spec const& spec, StandbyReports reports) {
    StandbyKnowledge const own(reports.own);
    StandbyKnowledge const peer(reports.peer);
    std::set<std::string_view> hindered;
    for (Finding const& warning : status.typed_warnings)
        if (warning.hinders || warning.cause == Cause::standby_not_ready) hindered.insert(warning.group);
    for (std::size_t index = 0; index < std::min(status.groups.size(), spec.groups.size()); ++index) {
        GroupStatus& group = status.groups[index];
        StandbyKnowledge const& known = group.owner == status.self ? peer : own;
        if (auto const trials = known.trials.find(group.name); trials != known.trials.end()) group.trials = *trials->second;
        if (!group.owner || group.draining_to || known.report == nullptr || !known.report->runs) continue;
        if (!spec.groups[index].possible[at(other(*group.owner))]) continue;
        group.trials.push_back(best_evidence(spec.groups[index], group, known, hindered.contains(group.name)));
        group.trials.back().node = status.nodes[at(other(*group.owner))].name;
    }
}

TrialStatus const* takeover_evidence_of(GroupStatus const& group) {
    return !group.trials.empty() && group.trials.back().resource.empty() ? &group.trials.back() : nullptr;
}

std::vector<TrialStatus> trials_of(GroupStatus const& group) {
    return {group.trials.begin(), group.trials.end() - (takeover_evidence_of(group) != nullptr ? 1 : 0)};
}

std::string takeover_evidence_json(TrialStatus const& evidence) {
    return json_fields::write(object_of_evidence(evidence));
}

std::string evidence_by_group_json(Status const& status) {
    boost::json::object all;
    for (GroupStatus const& group : status.groups)
        if (TrialStatus const* const evidence = takeover_evidence_of(group)) all[group.name] = object_of_evidence(*evidence);
    return json_fields::write(all);
}

TrialStatus read_takeover_evidence(json_fields::Fields const& in) {
    return {.outcome = in.text("kind"), .message = in.text("remark"), .node = in.text("node"), .at = in.text_or_null("at")};
}

}  // namespace clusterd
