// The groups' failover verdicts in sentences. Groups with the same verdict share a paragraph.
#pragma once

#include "clusterd/core/model/status.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"

#include <set>

namespace clusterd::tool {

Tone tone_of_verdict(FailoverVerdict const& verdict);

// The reason is one of the status's findings, so a screen that shows those need not repeat it.
bool is_explained_by(FailoverVerdict const& verdict, std::vector<Finding> const& shown);

// It leaves out the reasons that `shown` explains.
std::string verdicts_text(std::vector<GroupStatus> const& groups, std::vector<Finding> const& shown, Paint const& paint);

// What the nodes have answered about the resources of a new configuration.
struct NodeAnswers {
    std::set<std::string> unready = {};     // A node may be unable to start these resources.
    std::vector<std::string> unasked = {};  // The answer of these nodes is missing or incomplete.
};

// The verdicts that a new configuration changes, and those of enlarged groups that do not fail over automatically.
std::string changed_verdicts_text(Spec const& before, Spec const& after, NodeAnswers const& answers, Paint const& paint);

}  // namespace clusterd::tool
