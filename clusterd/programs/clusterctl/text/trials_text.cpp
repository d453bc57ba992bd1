// See trials_text.hpp.
#include "clusterd/programs/clusterctl/text/trials_text.hpp"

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

}  // namespace

std::string trials_text(std::string const& group, std::vector<TrialStatus> const& trials, Paint const& paint, std::int64_t now_ms) {
    std::map<std::pair<std::string, std::string>, std::vector<std::string>> resources_by_result;
    for (TrialStatus const& trial : trials) {
        std::int64_t const age = now_ms - parse_rfc3339(trial.at).value_or(now_ms);
        std::string const when = age < 10'000 ? "just now" : for_people(age) + " ago";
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

std::string trials_text(Status const& status, Paint const& paint, std::int64_t now_ms) {
    std::string text;
    for (GroupStatus const& group : status.groups) text += trials_text(group.name, group.trials, paint, now_ms);
    return text.empty() ? text : "\n" + text;
}

}  // namespace clusterd::tool
