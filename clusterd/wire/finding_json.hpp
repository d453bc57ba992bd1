// Lists of findings in JSON documents. Released programs read each of these forms, so a form may only gain members.
#pragma once

#include "clusterd/core/model/finding.hpp"
#include "clusterd/wire/json_fields.hpp"

#include <vector>

namespace clusterd::json_fields {

// "what" is the message, and "todo" is the next step. An unknown or absent code is read as Cause::other.
// All forms but start_check also have "definite" if it is true, and the members of add_facts().
enum class FindingForm : std::uint8_t {
    duty,         // code, message, next, group, resource, hinders, and requests_fail if it is true
    file_set,     // code, message, next, hinders
    start_check,  // resource, what, todo
    readiness,    // The same as start_check, with null for an empty resource or todo.
};

json::array steps_json(std::vector<NextStep> const& steps);
std::vector<NextStep> read_steps(Fields const& in);
// Adds "steps", and those of "fault", "device", "loss_ms" and "at_ms" that are known.
void add_facts(json::object& out, Finding const& finding);
// A document without "steps" is an older release's, whose facts are taken from the finding's sentences.
void read_facts_of(Fields const& in, Finding& finding);

json::object finding_json(Finding const& finding, FindingForm form);
json::array findings_json(std::vector<Finding> const& findings, FindingForm form);
std::vector<Finding> read_findings(Fields const& in, std::string_view name, FindingForm form);

}  // namespace clusterd::json_fields
