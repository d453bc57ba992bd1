// The connection between the two processes of `clusterctl console`. They share one control socket. For each call, the
// network-facing process sends a new socket over it, so that calls can run concurrently.
#pragma once

#include "clusterd/platform/os/unique_fd.hpp"
#include "clusterd/programs/console/cluster/cluster.hpp"

namespace clusterd::console {

// The network-facing process's side.
class ChannelCluster final : public Cluster {
public:
    explicit ChannelCluster(int control) : control_(control) {}
    Answer call(Identity const& identity, Call const& call) override;

private:
    int control_;
};

// The privileged process's side. The result is empty if the other process has exited or has sent something else.
UniqueFd accept_call(int control);

}  // namespace clusterd::console
