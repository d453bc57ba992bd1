#include "clusterd/diagnosis/diagnosis_json.hpp"

#include "clusterd/core/model/causes.hpp"
#include "clusterd/diagnosis/diagnosis.hpp"
#include "clusterd/diagnosis/problems.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/finding_json.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace clusterd {
namespace {

// The loop that writes the status also has heartbeats to send, and every resource is listed under "groups" anyway.
constexpr std::size_t most_findings_per_cause = 20;

constexpr auto fact_flags = std::to_array<std::pair<std::string_view, bool StatusFacts::*>>({
    {"starting", &StatusFacts::starting},
    {"has_state", &StatusFacts::has_state},
    {"has_vote", &StatusFacts::has_vote},
    {"vote_returned", &StatusFacts::vote_returned},
    {"peer_has_state", &StatusFacts::peer_has_state},
    {"peer_reads_disk", &StatusFacts::peer_reads_disk},
    {"peer_rejected", &StatusFacts::peer_rejected},
    {"peer_writes_slot", &StatusFacts::peer_writes_slot},
    {"peer_outlived_links", &StatusFacts::peer_outlived_links},
    {"disk_checked", &StatusFacts::disk_checked},
    {"disk_has_history", &StatusFacts::disk_has_history},
});
constexpr auto disk_fault_names = std::to_array<std::string_view>({"other", "unreachable", "bad-slot", "no-vote", "refused"});

boost::json::object diagnosed_finding_json(Finding const& finding) {
    using json_fields::text_or_null;
    boost::json::object out{{"code", cause_info(finding.cause).code},
                            {"severity", spell(finding.severity)},
                            {"node", text_or_null(finding.node)},
                            {"group", text_or_null(finding.group)},
                            {"resource", text_or_null(finding.resource)},
                            {"message", finding.message},
                            {"next", finding.next}};
    json_fields::add_facts(out, finding);
    return out;
}

}  // namespace

boost::json::object diagnosis_json(Status const& status) {
    Diagnosis const diagnosis = diagnose(status, rfc3339, most_findings_per_cause);
    boost::json::array findings;
    for (auto const& finding : diagnosis.findings) findings.push_back(diagnosed_finding_json(finding));
    boost::json::array problems;
    for (GroupedProblem const& problem : grouped_problems(status, diagnosis.findings)) {
        boost::json::object entry = diagnosed_finding_json(problem.finding);
        entry["groups"] = boost::json::array(problem.groups.begin(), problem.groups.end());
        entry["findings"] = boost::json::array(problem.findings.begin(), problem.findings.end());
        entry["must_be_shown"] = must_be_shown(problem.finding);
        problems.push_back(std::move(entry));
    }
    return {{"code", diagnosis.code},
            {"severity", spell(diagnosis.severity)},
            {"headline", diagnosis.headline},
            {"serving", diagnosis.serving ? boost::json::value(*diagnosis.serving) : boost::json::value(nullptr)},
            {"findings", std::move(findings)},
            {"problems", std::move(problems)}};
}

boost::json::object facts_json(Status const& status) {
    using boost::json::value;
    StatusFacts const& facts = status.facts;
    boost::json::object out;
    for (auto const& [name, member] : fact_flags) out[name] = facts.*member;
    bool const failed = status.quorum.state == QuorumState::failed;
    out["disk_fault"] = failed ? value(disk_fault_names.at(static_cast<std::size_t>(facts.disk_fault))) : value(nullptr);
    out["peer_slot_age_ms"] = facts.peer_slot_age_ms < 0 ? value(nullptr) : value(facts.peer_slot_age_ms);
    out["peer_stopped"] = facts.peer_stopped_wall_ms == 0 ? value(nullptr) : value(rfc3339(facts.peer_stopped_wall_ms));
    out["port"] = facts.port;
    out["group_open_to_peer"] = json_fields::text_or_null(facts.group_open_to_peer);
    boost::json::array warnings;
    for (auto const& warning : status.typed_warnings) {
        warnings.push_back(boost::json::object{{"code", cause_info(warning.cause).code},
                                               {"message", warning.message},
                                               {"next", warning.next},
                                               {"group", json_fields::text_or_null(warning.group)}});
        if (!warning.resource.empty()) warnings.back().as_object()["resource"] = warning.resource;
        if (!warning.node.empty()) warnings.back().as_object()["node"] = warning.node;
        if (warning.hinders) warnings.back().as_object()["hinders"] = status.nodes[at(*warning.hinders)].name;
        if (warning.definite) warnings.back().as_object()["definite"] = true;
        if (warning.requests_fail) warnings.back().as_object()["requests_fail"] = true;
        json_fields::add_facts(warnings.back().as_object(), warning);
    }
    out["warnings"] = std::move(warnings);
    return out;
}

void read_facts(json_fields::Fields const& in, Status& status) {
    StatusFacts& facts = status.facts;
    facts.known = true;
    for (auto const& [name, member] : fact_flags) facts.*member = in.flag(name);
    auto const* const fault = std::ranges::find(disk_fault_names, in.text_or_null("disk_fault"));
    if (fault != disk_fault_names.end()) facts.disk_fault = static_cast<DiskFault>(fault - disk_fault_names.begin());
    if (in.has("peer_slot_age_ms")) facts.peer_slot_age_ms = in.integer("peer_slot_age_ms");
    facts.peer_stopped_wall_ms = parse_rfc3339(in.text_or_null("peer_stopped")).value_or(0);
    facts.port = in.small("port");
    facts.group_open_to_peer = in.text_or_null("group_open_to_peer");
    in.each("warnings", [&status](json_fields::Fields const& warning) {
        status.typed_warnings.push_back({cause_of_code(warning.text("code")), warning.text("message"), warning.text_or_null("next"),
                                         warning.text_or_null("group")});
        status.typed_warnings.back().resource = warning.text_or_null("resource");
        status.typed_warnings.back().node = warning.text_or_null("node");
        if (warning.has("hinders"))
            status.typed_warnings.back().hinders = warning.text("hinders") == status.nodes[0].name ? NodeIndex::a : NodeIndex::b;
        status.typed_warnings.back().definite = warning.has("definite") && warning.flag("definite");
        status.typed_warnings.back().requests_fail = warning.has("requests_fail") && warning.flag("requests_fail");
        json_fields::read_facts_of(warning, status.typed_warnings.back());
    });
}

}  // namespace clusterd
