// Compares the two copies key by key. The job on the primary's node reads both servers, and tells the other job what differs.
//
// WATCH proves that a batch of keys did not change while it was read. Writes are paused only to read a single key that keeps
// changing, or that seems to differ.
#pragma once

#include "resources/replication/comparison.hpp"
#include "resources/replication/redis/settings.hpp"

namespace clusterd::redis {

// The connection to this node's server is made before this returns. So any later demotion closes that connection, and the job
// cannot end the pause with which a shard is demoted.
DigestJob make_digest_job(Settings const& settings);

}  // namespace clusterd::redis
