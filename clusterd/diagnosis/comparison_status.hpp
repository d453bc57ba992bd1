// Shows the comparisons of a database's two copies in the status.
#pragma once

#include "clusterd/core/model/copy_comparison.hpp"
#include "clusterd/core/model/status.hpp"
#include "clusterd/wire/json_fields.hpp"

namespace clusterd {

struct ComparisonStatus {
    LastComparison last;
    std::int64_t age_ms = 0;    // Of the last result.
    std::int64_t every_ms = 0;  // It is 0 without a timer.
    bool running = false;

    // It travels in the attributes of the first copy.
    static ComparisonStatus of(ReplicationStatus const& replication);
    void store(ReplicationStatus& replication) const;
};

// The end of the resource's line, such as "; compared 3 h ago: equal". It may be empty.
std::string comparison_text(ReplicationStatus const& replication);

// The member "comparison" of "replication".
boost::json::object comparison_json(ReplicationStatus const& replication);
void read_comparison(json_fields::Fields const& parent, ReplicationStatus& replication);

// Says how to look at both copies and how to keep either. There is none unless a difference is known.
std::optional<Finding> difference_finding(Status const& status, std::string const& resource);
// Says where the node's former data is, if it was set aside because it differed in these parts.
std::optional<Finding> finding_of_differing_copy(Status const& status, std::string const& resource, NodeIndex node,
                                                 std::string const& differences);

}  // namespace clusterd
