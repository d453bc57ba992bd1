// Asks both nodes to check again whether they could take over, and waits for the results.
#pragma once

#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/wire/readiness.hpp"

#include <functional>

namespace clusterd::tool {

struct ReadinessPoll {
    Readinesses latest;  // It has a node's previous result if that node's new result did not arrive in time.
    bool own_is_new = false;
    bool peer_is_new = false;
};

// Returns when `is_complete` is true, when `timeout` has passed, or after an interrupt.
ReadinessPoll poll_readiness(Daemon& daemon, Duration timeout, std::function<bool(ReadinessPoll const&)> const& is_complete);

}  // namespace clusterd::tool
