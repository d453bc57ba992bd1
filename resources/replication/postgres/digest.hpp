// This node's half of `clusterctl copy verify`. It holds up no change of rows.
//
// Both servers have the same transaction ids, so the replica can read each database with a snapshot that the primary has exported:
//
// 1. The primary begins a transaction, so that no row version is removed from now on.
// 2. The replica replays the log up to there and exports a snapshot. An import needs such an older transaction as its source.
// 3. The primary exports the snapshot that it reads with.
// 4. The replica replays the log up to there, puts the primary's transaction ids into its own export, and imports that.
//
// The order in step 4 matters: a reader would mark the rows of a commit that is not replayed yet as aborted.
#pragma once

#include "resources/replication/comparison.hpp"
#include "resources/replication/postgres/installation.hpp"

namespace clusterd::postgres {

Result<Digests> digest_copy(Installation const& installation, ComparisonLink& link);

}  // namespace clusterd::postgres
