// See finding_json.hpp.
#include "clusterd/wire/finding_json.hpp"

#include "clusterd/core/model/causes.hpp"
#include "clusterd/wire/older_findings.hpp"

#include <algorithm>
#include <array>

namespace clusterd::json_fields {
namespace {

constexpr std::int64_t last_plausible_ms = 7'000'000'000'000;  // In the year 2191.

// These are in the order of their enumerations.
constexpr auto first_names = std::to_array<std::string_view>(
    {"nothing", "cause-removed", "work-done", "choice", "intended", "machine-replaced", "peer-lost", "peer-off"});
constexpr auto fault_kind_names =
    std::to_array<std::string_view>({"", "full", "read-only", "io-error", "stalled", "writes-suspended", "writes-refused",
                                     "vote-unusable", "manual-failover", "logged-error"});

template <class Value, std::size_t size>
Value value_named(std::array<std::string_view, size> const& names, std::string const& name, Value otherwise) {
    auto const* const found = std::ranges::find(names, name);
    return found == names.end() ? otherwise : static_cast<Value>(found - names.begin());
}

Finding read_finding(Fields const& in, FindingForm form) {
    if (form == FindingForm::start_check || form == FindingForm::readiness)
        return {.message = in.text("what"),
                .next = in.text_or_null("todo"),
                .resource = in.text_or_null("resource"),
                .definite = form == FindingForm::readiness && in.has("definite") && in.flag("definite")};
    Finding finding{cause_of_code(in.text("code")), in.text("message"), in.text("next"), in.text_or_null("group"),
                    in.text_or_null("resource")};
    if (in.has("hinders")) finding.hinders = in.small("hinders") == 0 ? NodeIndex::a : NodeIndex::b;
    finding.node = in.text_or_null("node");
    finding.requests_fail = in.has("requests_fail") && in.flag("requests_fail");
    finding.definite = in.has("definite") && in.flag("definite");
    return finding;
}

}  // namespace

json::array steps_json(std::vector<NextStep> const& steps) {
    json::array list;
    for (NextStep const& step : steps)
        list.push_back(json::object{{"command", step.command},
                                    {"node", text_or_null(step.node)},
                                    {"first", first_names.at(static_cast<std::size_t>(step.first))}});
    return list;
}

// An unknown condition counts as the strictest one.
std::vector<NextStep> read_steps(Fields const& in) {
    std::vector<NextStep> steps;
    in.each("steps", [&steps](Fields const& each) {
        steps.push_back(
            {each.text("command"), value_named(first_names, each.text("first"), First::peer_off), each.text_or_null("node")});
    });
    return steps;
}

void add_facts(json::object& out, Finding const& finding) {
    out["steps"] = steps_json(finding.steps);
    if (finding.fault != FaultKind::none) out["fault"] = fault_kind_names.at(static_cast<std::size_t>(finding.fault));
    if (!finding.device.empty()) out["device"] = finding.device;
    if (finding.loss_ms >= 0) out["loss_ms"] = finding.loss_ms;
    if (finding.at_wall_ms != 0) out["at_ms"] = finding.at_wall_ms;
}

void read_facts_of(Fields const& in, Finding& finding) {
    if (!in.has("steps")) return recover_facts(finding);
    finding.steps = read_steps(in);
    finding.fault = value_named(fault_kind_names, in.text_or_null("fault"), FaultKind::none);
    finding.device = in.text_or_null("device");
    if (in.has("loss_ms")) finding.loss_ms = std::max<std::int64_t>(in.integer("loss_ms"), -1);
    if (in.has("at_ms")) finding.at_wall_ms = std::clamp<std::int64_t>(in.integer("at_ms"), 0, last_plausible_ms);
}

json::object finding_json(Finding const& finding, FindingForm form) {
    if (form == FindingForm::start_check)
        return {{"resource", finding.resource}, {"what", finding.message}, {"todo", finding.next}};
    if (form == FindingForm::readiness) {
        json::object item{
            {"resource", text_or_null(finding.resource)}, {"what", finding.message}, {"todo", text_or_null(finding.next)}};
        if (finding.definite) item["definite"] = true;
        add_facts(item, finding);
        return item;
    }
    json::object written{{"code", cause_info(finding.cause).code}, {"message", finding.message}, {"next", finding.next}};
    if (form == FindingForm::duty) {
        written["group"] = finding.group;
        written["resource"] = finding.resource;
        if (!finding.node.empty()) written["node"] = finding.node;
        if (finding.requests_fail) written["requests_fail"] = true;
    }
    written["hinders"] = finding.hinders ? json::value(at(*finding.hinders)) : json::value(nullptr);
    if (finding.definite) written["definite"] = true;
    add_facts(written, finding);
    return written;
}

json::array findings_json(std::vector<Finding> const& findings, FindingForm form) {
    json::array list;
    for (Finding const& finding : findings) list.push_back(finding_json(finding, form));
    return list;
}

std::vector<Finding> read_findings(Fields const& in, std::string_view name, FindingForm form) {
    std::vector<Finding> findings;
    in.each(name, [&](Fields const& each) {
        findings.push_back(read_finding(each, form));
        if (form != FindingForm::start_check) read_facts_of(each, findings.back());
    });
    return findings;
}

}  // namespace clusterd::json_fields
