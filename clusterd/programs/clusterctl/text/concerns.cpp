// The diagnosis of a status (diagnosis/diagnosis.hpp) for a terminal: with local times, tones, and since when it is so.
#include "clusterd/programs/clusterctl/text/status_text.hpp"
#include "clusterd/diagnosis/problems.hpp"

#include <algorithm>

namespace clusterd::tool {
namespace {

// Since then at the latest everything is as it is now.
std::int64_t last_change(Status const& s) {
    std::int64_t last = s.role_since_wall_ms;
    for (auto const& g : s.groups)
        for (auto const& r : g.resources) last = std::max(last, r.report.since_wall_ms);
    return last;
}

// A resource that has never started on the new owner has been offline there since the boot, so only a group's last change counts.
std::int64_t first_amiss(Status const& s) {
    std::int64_t first = 0;
    for (auto const& g : s.groups) {
        std::int64_t last = 0;
        for (auto const& r : g.resources)
            if (is_amiss(g) && r.report.state != ResourceState::online) last = std::max(last, r.report.since_wall_ms);
        if (last > 0 && (first == 0 || last < first)) first = last;
    }
    return first;
}

// 0: not known.
std::int64_t diagnosed_since(Status const& s, Diagnosis const& diagnosis, std::int64_t now_ms) {
    if (diagnosis.impact == Impact::none) return last_change(s);
    if (diagnosis.impact == Impact::no_permit) return s.role_since_wall_ms;
    if (diagnosis.impact == Impact::groups_offline) return first_amiss(s);
    if (diagnosis.impact != Impact::no_failover) return 0;
    Cause const root = diagnosis.findings.front().cause;
    std::int64_t const heard = last_heartbeat_ms(s.nodes[at(other(s.self))]);
    return heard >= 0 && (root == Cause::peer_down || root == Cause::split) ? now_ms - heard : 0;
}

Concern concern_of(Finding finding) {
    Tone const tone = finding.severity == Severity::info ? Tone::plain : finding.severity == Severity::warning ? Tone::warn : Tone::bad;
    return {tone, std::move(finding)};
}

}  // namespace

Diagnosis diagnosis_at(Status const& s, std::int64_t now_ms) {
    return diagnose(s, [now_ms](std::int64_t wall_ms) { return local_time(wall_ms, now_ms); });
}

std::vector<Concern> concerns(Status const& s, std::int64_t now_ms) {
    std::vector<Concern> out;
    for (auto& finding : diagnosis_at(s, now_ms).findings)
        if (!more_direct_report(s, finding)) out.push_back(concern_of(std::move(finding)));
    std::ranges::stable_sort(out, {}, [](Concern const& each) { return each.finding.cause != Cause::quorum_forced; });
    return out;
}

std::vector<Concern> grouped_concerns(Status const& s, std::int64_t now_ms, std::string const& group) {
    std::vector<Finding> findings = diagnosis_at(s, now_ms).findings;
    if (!group.empty()) std::erase_if(findings, [&group](Finding const& each) { return !each.group.empty() && each.group != group; });
    std::vector<Concern> out;
    for (GroupedProblem& problem : grouped_problems(s, findings)) {
        if (group.empty()) problem.finding.message = message_with_groups(problem);
        if (group.empty() || problem.groups.contains(group)) out.push_back(concern_of(std::move(problem.finding)));
    }
    return out;
}

Headline headline(Status const& s, std::int64_t now_ms) {
    Diagnosis const diagnosis = diagnosis_at(s, now_ms);
    Headline h{diagnosis.severity == Severity::info ? Tone::good : diagnosis.severity == Severity::warning ? Tone::warn : Tone::bad, diagnosis.headline};
    if (diagnosis.serving == false && diagnosis.impact != Impact::changing) h.tone = Tone::bad;
    if (std::int64_t const since = diagnosed_since(s, diagnosis, now_ms); since > 0 && since <= now_ms) h.text += (diagnosis.impact == Impact::none ? ", last change " : ", since ") + local_time(since, now_ms);
    return h;
}

}  // namespace clusterd::tool
