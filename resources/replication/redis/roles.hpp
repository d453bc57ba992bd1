// The commands that change a Redis server's role. They differ between an ordinary server and a shard of a Redis Cluster.
#pragma once

#include "resources/replication/redis/client.hpp"
#include "resources/replication/redis/data_directory.hpp"

#include <memory>

namespace clusterd::redis {

class Roles {
public:
    virtual ~Roles() = default;

    // Arranges that the server starts as a replica, and returns the lines for its configuration file.
    virtual Result<std::string> prepare_start(DataDirectory const& directory) = 0;
    // Makes the replica connect to the peer.
    virtual Result<Done> attach(Instant deadline) = 0;
    // Ends the replica's connection or transfer. The caller has already made sure that the replica cannot log in again.
    virtual Result<Done> detach(Instant deadline) = 0;
    // Whether detach() is still needed for a replica whose link is down.
    [[nodiscard]] virtual bool needs_detach(Info const& replica) const = 0;

    virtual Result<Done> promote(Instant deadline) = 0;
    // The replica stays connected, and receives the rest of the stream.
    virtual Result<Done> end_writes(Instant deadline) = 0;
    // Whether the server is still a primary after end_writes(), and so has to be stopped.
    [[nodiscard]] virtual bool demotion_needs_stop() const = 0;
};

std::unique_ptr<Roles> make_standalone_roles(Settings const& settings, Client& server);
std::unique_ptr<Roles> make_cluster_roles(Settings const& settings, Client& server);

}  // namespace clusterd::redis
