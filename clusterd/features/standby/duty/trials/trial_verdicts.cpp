#include "clusterd/features/standby/duty/trials/trial_verdicts.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

namespace clusterd {
namespace {

constexpr std::size_t most_remembered_names = 8;

std::string lost_name_in(TrialResult const& result, GroupRecord const& record) {
    for (LookedUpName const& now : result.names)
        if (!now.found && std::ranges::count(record.names, now.name, &LookedUpName::name) > 0) return now.name;
    return {};
}

TrialBaseline& baseline_in(GroupRecord& record, std::string const& resource) {
    auto const found = std::ranges::find(record.baselines, resource, &TrialBaseline::resource);
    return found != record.baselines.end() ? *found : record.baselines.emplace_back(TrialBaseline{resource});
}

// A service that has started, and has been given a further back end, is not broken.
bool falls_short(TrialAttempt const& attempt, TrialBaseline const& baseline) {
    return attempt.reach < baseline.reach && (attempt.reach < TrialReach::started || !attempt.is_explained);
}

TrialVerdict verdict_on(TrialAttempt const& attempt, TrialBaseline const& baseline, std::string const& node,
                        std::string const& lost_name) {
    TrialVerdict verdict{attempt.status};
    TrialStatus& status = verdict.status;
    bool const is_worse = falls_short(attempt, baseline);
    if (is_worse && !lost_name.empty()) {
        status.outcome = trial_outcome::failed;
        status.message = fmt::format("the name {} no longer resolves there", lost_name);
    }
    if (status.outcome == trial_outcome::failed && baseline.is_limit && !is_worse && !attempt.is_rejected) {
        status.outcome = attempt.reach == TrialReach::started ? trial_outcome::started : trial_outcome::inconclusive;
        status.message = "a real start works, but in the sandbox: " + status.message;
    } else if (status.outcome == trial_outcome::failed) {
        verdict.finding = fmt::format("failed on {}: {}", node, status.message);
        verdict.is_definite = attempt.is_rejected || baseline.reach >= TrialReach::started;
    } else if (is_worse) {
        verdict.finding =
            fmt::format("on {} used to {}, and now {}: {}", node, baseline.reach == TrialReach::passed ? "pass" : "get further",
                        attempt.has_hung ? "hangs" : "is inconclusive", status.message);
    }
    return verdict;
}

}  // namespace

std::vector<TrialVerdict> judge_trial(TrialResult const& result, TrialCircumstances const& circumstances, GroupRecord& record) {
    std::vector<TrialVerdict> verdicts;
    std::string const lost_name = lost_name_in(result, record);
    for (TrialAttempt const& attempt : result.attempts) {
        if (attempt.status.outcome == trial_outcome::not_run) {
            verdicts.push_back({attempt.status});
            continue;
        }
        TrialBaseline unknown;
        TrialBaseline& baseline = circumstances.is_complete ? baseline_in(record, attempt.status.resource) : unknown;
        bool const is_first = baseline.is_failing || baseline.reach == TrialReach::nothing;
        bool const is_only_asked_more = result.has_new_questions && attempt.reach == TrialReach::started && !baseline.is_failing;
        if ((circumstances.has_just_run && is_first) || (circumstances.is_unchanged && is_only_asked_more)) {
            baseline.reach = attempt.reach;
            baseline.is_limit = attempt.status.outcome == trial_outcome::failed && !attempt.is_rejected;
        }
        verdicts.push_back(verdict_on(attempt, baseline, circumstances.node, lost_name));
        baseline.is_failing = !verdicts.back().finding.empty();
        if (baseline.is_failing) continue;
        baseline.is_limit = baseline.is_limit && attempt.status.outcome == trial_outcome::failed;
        baseline.reach = attempt.reach;
        baseline.start_ms = attempt.start_ms;
    }
    if (std::ranges::all_of(verdicts, [](TrialVerdict const& each) { return each.finding.empty(); })) {
        record.names.clear();
        std::ranges::copy_if(result.names, std::back_inserter(record.names), &LookedUpName::found);
        record.names.resize(std::min(record.names.size(), most_remembered_names));
    }
    return verdicts;
}

}  // namespace clusterd
