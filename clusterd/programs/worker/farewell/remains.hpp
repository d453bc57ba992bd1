// Verifies that nothing of a killed clusterd is left on this node. The guard's sweep has already proved that for the processes.
#pragma once

#include "clusterd/adapters/gate/netlink.hpp"
#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/spec.hpp"
#include "clusterd/platform/loop/loop.hpp"

namespace clusterd {

// Closes the address gate, removes the cluster's addresses, and checks units and mounts. The error says what may be left.
// It waits for systemd until `deadline`. The caller keeps `nftables` open, because closing that socket takes milliseconds.
Result<Done> verify_all_stopped(Spec const& spec, NodeIndex self, Loop& loop, gate::Netlink& nftables, Instant deadline);

}  // namespace clusterd
