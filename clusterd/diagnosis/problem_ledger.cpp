// See problem_ledger.hpp.
#include "clusterd/diagnosis/problem_ledger.hpp"

#include "clusterd/core/model/causes.hpp"

#include <algorithm>

namespace clusterd {
namespace {

// A reboot alerts nobody, unless the node stays away for longer, or its replicas need longer to catch up.
constexpr Duration planned_stop_allowance = std::chrono::minutes(15), rejoin_allowance = std::chrono::seconds(30);
// A new worker needs this long to repeat its slowest checks.
constexpr Duration resumed_problem_allowance = std::chrono::seconds(90);

bool is_planned_stop(Finding const& finding) {
    return finding.cause == Cause::node_stopping || finding.cause == Cause::peer_stopped;
}

Severity severity_by_impact(Diagnosis const& diagnosis, Finding const& finding, bool planned) {
    bool const is_root = &finding == &diagnosis.findings.front();
    if (is_root && diagnosis.severity == Severity::error && finding.cause != Cause::node_stopping) return Severity::error;
    if (is_operators_order(finding.cause)) return Severity::info;
    if (is_root && diagnosis.impact == Impact::no_failover && !(planned && is_planned_stop(finding))) return Severity::error;
    return planned && finding.severity == Severity::warning ? Severity::info : finding.severity;
}

}  // namespace

ProblemKey problem_key(Finding const& finding) {
    return {std::string(cause_info(finding.cause).code), finding.group, finding.resource};
}

std::string problem_text(Finding const& finding) {
    if (finding.next.empty()) return finding.message;
    return finding.message + (finding.message.ends_with('.') ? " " : ". ") + finding.next;
}

std::string ended_problem_text(ProblemKey const& key) {
    std::string const& subject = key.resource.empty() ? key.group : key.resource;
    return "this problem has ended: " + std::string(cause_info(cause_of_code(key.code)).summary) +
           (subject.empty() ? "" : " (" + subject + ")");
}

Status without_symptoms_of_new_resources(Status status) {
    std::set<std::string_view> names;
    for (GroupStatus& group : status.groups) {
        for (ResourceStatus& resource : group.resources) {
            if (resource.report.probation == Probation::none) continue;
            names.insert(resource.name);
            resource.report.restarts_in_window = 0;
            resource.report.health = Health::none;
            resource.on_standby.reset();
        }
    }
    auto const is_symptom = [&names](Finding const& warning) {
        return names.contains(warning.resource) && (warning.hinders || warning.cause == Cause::standby_not_ready);
    };
    for (Finding const& warning : status.typed_warnings)
        if (is_symptom(warning)) std::erase(status.warnings, warning.line());
    std::erase_if(status.typed_warnings, is_symptom);
    return status;
}

void ProblemLedger::resume(ProblemKey const& key, Severity severity, Instant now) {
    problems_[key] = {.seen = now + resumed_problem_allowance, .reported = {severity, {""}}};
}

std::map<ProblemKey, ProblemLedger::Sighting> ProblemLedger::sightings_in(Instant now, Diagnosis const& diagnosis) {
    if (std::ranges::any_of(diagnosis.findings, is_planned_stop)) {
        planned_stop_began_ = std::min(planned_stop_began_, now);
        planned_stop_seen_ = now;
    } else if (planned_stop_seen_ + rejoin_allowance < now) {
        planned_stop_began_ = forever;
    }
    bool const planned = planned_stop_began_ != forever && now - planned_stop_began_ < planned_stop_allowance;
    std::map<ProblemKey, Sighting> sightings;
    for (Finding const& finding : diagnosis.findings) {
        if (finding.severity == Severity::info) continue;
        Sighting& sighting = sightings[problem_key(finding)];
        sighting.severity = std::max(sighting.severity, severity_by_impact(diagnosis, finding, planned));
        sighting.messages.push_back(problem_text(finding));
    }
    return sightings;
}

std::vector<ProblemChange> ProblemLedger::update(Instant now, Diagnosis const& diagnosis, Open const& of_peer) {
    std::vector<ProblemChange> changes;
    if (diagnosis.impact == Impact::starting) return changes;
    for (auto const& [key, sighting] : sightings_in(now, diagnosis)) {
        Problem& problem = problems_[key];
        problem.seen = now;
        std::vector<std::string>& known = problem.reported.messages;
        auto const told = of_peer.find(key);
        bool const is_peers = known.empty() && told != of_peer.end() && told->second >= sighting.severity;
        bool const is_news =
            !is_peers && (sighting.messages.size() > known.size() || sighting.severity > problem.reported.severity);
        problem.news_since = is_news ? std::min(problem.news_since, now) : forever;
        if (!is_news && !known.empty()) known = sighting.messages;
        if (!is_news || now - problem.news_since < settle_) continue;
        auto const fresh =
            std::ranges::find_if(sighting.messages, [&known](auto const& text) { return std::ranges::count(known, text) == 0; });
        changes.push_back({key, false, sighting.severity, fresh == sighting.messages.end() ? sighting.messages.front() : *fresh});
        problem = {.seen = now, .reported = {std::max(sighting.severity, problem.reported.severity), sighting.messages}};
    }
    std::erase_if(problems_, [&](auto const& entry) {
        auto const& [key, problem] = entry;
        if (problem.reported.messages.empty()) return problem.seen < now;
        if (now - problem.seen <= settle_) return false;
        changes.push_back({key, true, problem.reported.severity, ended_problem_text(key)});
        return true;
    });
    return changes;
}

ProblemLedger::Open ProblemLedger::open() const {
    Open all;
    for (auto const& [key, problem] : problems_)
        if (!problem.reported.messages.empty()) all.emplace(key, problem.reported.severity);
    return all;
}

}  // namespace clusterd
