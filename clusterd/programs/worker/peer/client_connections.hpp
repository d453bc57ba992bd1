// Connects the ConnectionKeeper to the configuration and to the peer.
#pragma once

#include "clusterd/adapters/connections/connection_keeper.hpp"
#include "clusterd/adapters/metrics/counts.hpp"
#include "clusterd/core/model/spec.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "clusterd/programs/worker/peer/peer_messages.hpp"

namespace clusterd {

class ClientConnections {
public:
    ClientConnections(Loop& loop, PeerMessages& peer, EventRecorder& recorder, metrics::Counts& counts);

    void configure(Spec const& spec, NodeIndex self);
    void peer_connected();
    ConnectionKeeper& keeper() { return keeper_; }

private:
    PeerMessages& peer_;
    ConnectionKeeper keeper_;
};

}  // namespace clusterd
