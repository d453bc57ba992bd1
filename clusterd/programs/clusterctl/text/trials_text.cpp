#include "clusterd/programs/clusterctl/text/trials_text.hpp"

#include "clusterd/core/model/causes.hpp"
#include "clusterd/diagnosis/takeover_evidence.hpp"
#include "clusterd/wire/rfc3339.hpp"
#include "clusterd/wire/trial.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>

namespace clusterd::tool {
namespace {

char const* trial_phrase(std::string const& outcome) {
    if (outcome == trial_outcome::passed) return "passed a trial start";
    if (outcome == trial_outcome::started) return "passed part of a trial start";
    if (outcome == trial_outcome::tested) return "passed a configuration test";
    if (outcome == trial_outcome::failed) return "failed a trial start";
    return outcome == trial_outcome::not_run ? "could not run a trial start" : "had an inconclusive trial start";
}

std::string age_of_evidence(TrialStatus const& evidence, std::int64_t now_ms) {
    constexpr std::int64_t second = 1000, day = 86'400 * second;
    std::int64_t const age = now_ms - parse_rfc3339(evidence.at).value_or(now_ms);
    if (age < 60 * second) return "just now";
    if (age < 120 * second) return "a minute ago";
    return age < 2 * day ? for_people(age) + " ago" : fmt::format("{} days ago", age / day);
}

std::string evidence_phrase(TrialStatus const& evidence, std::int64_t now_ms) {
    std::string const& kind = evidence.outcome;
    std::string const place = fmt::format("on {} {}", evidence.node, age_of_evidence(evidence, now_ms));
    if (kind == evidence_kind::ran_unchanged) return "last ran " + place + ", and nothing has changed since";
    if (kind == evidence_kind::ran) return "last ran " + place;
    if (kind == evidence_kind::trial_passed) return "passed a trial start " + place;
    if (kind == evidence_kind::trial_partial) return "passed part of a trial start " + place;
    if (kind == evidence_kind::trial_failed) return "failed a trial start " + place;
    if (kind != evidence_kind::none) return kind + " " + place;
    if (evidence.at.empty()) return "has never run on " + evidence.node;
    return fmt::format("has not run on {} since its records began {}", evidence.node, age_of_evidence(evidence, now_ms));
}

}  // namespace

std::string trials_text(std::string const& group, std::vector<TrialStatus> const& trials, Paint const& paint, std::int64_t now_ms) {
    std::map<std::pair<std::string, std::string>, std::vector<std::string>> resources_by_result;
    for (TrialStatus const& trial : trials) {
        std::string const when = age_of_evidence(trial, now_ms);
        bool const explained = !trial.message.empty() && trial.outcome != trial_outcome::failed;
        resources_by_result[{fmt::format("{} {} {}", trial.node, trial_phrase(trial.outcome), when),
                             explained ? ": " + trial.message : "."}]
            .push_back(trial.resource);
    }
    std::string text;
    for (auto const& [result, resources] : resources_by_result)
        text +=
            wrapped(fmt::format("{}: {} ({}){}", group, result.first, fmt::join(resources, ", "), result.second), paint.width, 2) +
            "\n";
    return text;
}

std::string brief_evidence(GroupStatus const& group, std::int64_t now_ms) {
    TrialStatus const* const evidence = takeover_evidence_of(group);
    if (group.failover.code == cause_info(Cause::start_failed).code) return "start failed";
    auto const fails_on_both = [](ResourceStatus const& each) { return each.report.fault_follows; };
    if (std::ranges::any_of(group.resources, fails_on_both)) return "failed too";
    if (evidence == nullptr) return "-";
    std::string const& kind = evidence->outcome;
    if (kind == evidence_kind::ran_unchanged || kind == evidence_kind::ran) return "ran " + age_of_evidence(*evidence, now_ms);
    if (kind == evidence_kind::trial_passed) return "trial passed";
    if (kind == evidence_kind::trial_partial) return "partly tried";
    return kind == evidence_kind::trial_failed ? "trial failed" : "untested";
}

std::string evidence_text(Status const& status, Paint const& paint, std::int64_t now_ms) {
    std::vector<std::pair<std::string, std::string>> lines;  // The evidence, and its groups.
    for (GroupStatus const& group : status.groups) {
        TrialStatus const* const evidence = takeover_evidence_of(group);
        if (evidence == nullptr) continue;
        std::string const phrase = evidence_phrase(*evidence, now_ms) + (evidence->message.empty() ? "" : "; " + evidence->message);
        if (!lines.empty() && lines.back().first == phrase)
            lines.back().second += ", " + group.name;
        else
            lines.emplace_back(phrase, group.name);
    }
    std::string text;
    for (auto const& [phrase, groups] : lines) text += wrapped(fmt::format("{}: {}.", groups, phrase), paint.width, 2) + "\n";
    return text.empty() ? text : "\n" + text;
}

}  // namespace clusterd::tool
