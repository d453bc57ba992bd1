// Combines the decisions that two nodes have made apart, each on the gateway vote (protocol.md, "When the nodes meet again").
#pragma once

#include "clusterd/core/model/decision.hpp"
#include "clusterd/core/model/report.hpp"

namespace clusterd {

// Each array is indexed by node.
struct Reunion {
    std::array<DecisionPtr, 2> stored;
    std::array<Report const*, 2> reports{};  // A report may be null.
    NodeIndex favoured = NodeIndex::a;       // It keeps a group that runs on both nodes.
};

// Returns what the first decision after the join builds on. The result has the id of the newer decision.
// It is null if the nodes cannot have decided apart, so that the newer decision applies as it is.
DecisionPtr reunite(Reunion const& reunion);

}  // namespace clusterd
