// What the status says about a server's replicas: why the peer's replica is lost, and which others there are.
#pragma once

#include "resources/replication/redis/client.hpp"
#include "resources/replication/redis/replica_losses.hpp"

namespace clusterd::redis {

class ReplicaReport {
public:
    ReplicaReport(Settings const& settings, Client& server) : settings_(settings), server_(server) {}

    // Completes the state of a running server.
    void look(Info const& info, std::optional<CopyState> const& peer, CopyState& state, Instant deadline);

private:
    void read_settings(Info const& info, Instant deadline);
    void warn_of_confirmations(std::size_t outsiders, CopyState& state) const;

    Settings const& settings_;
    Client& server_;
    std::string orders_;  // When the settings were last read.
    ReplicationLimits limits_;
    std::uint64_t required_replicas_ = 0;
    bool clients_wait_ = false;
    ReplicaLosses losses_;
};

}  // namespace clusterd::redis
