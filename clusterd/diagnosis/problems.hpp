// Sorts the findings of a diagnosis by their causes, so that screens and mail name each cause once.
// It looks only at facts, except that findings whose sentences are equal apart from their names count as repetitions.
#pragma once

#include "clusterd/diagnosis/diagnosis.hpp"

#include <set>

namespace clusterd {

struct GroupedProblem {
    Finding finding = {};                    // The cause, with the highest severity of all its findings.
    std::set<std::string> groups = {};       // Those that it affects.
    std::vector<std::size_t> findings = {};  // Places in the diagnosis: the cause, its repetitions and its consequences.
};

// Each finding belongs to exactly one problem. The problem of the headline comes first, unless the step of another
// must precede its own.
std::vector<GroupedProblem> grouped_problems(Status const& status, std::vector<Finding> const& findings);

// The cause's message, and the affected groups unless it is about the only one.
std::string message_with_groups(GroupedProblem const& problem);

// One fault can fail an inspection or a request, a trial and a real start. This is the more direct report, or null.
Finding const* more_direct_report(Status const& status, Finding const& finding);

// No screen folds such a problem away.
bool must_be_shown(Finding const& finding);

// An example is "a, b, c and 4 more".
std::string some_groups(std::set<std::string> const& names);

}  // namespace clusterd
