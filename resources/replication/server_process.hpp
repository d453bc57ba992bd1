// The server process of a replicated resource. The guard starts it, and spares it in an emergency stop unless it is armed.
//
// Run helper programs with OneShot and the kind "copy". They need no permit, and an emergency stop kills them.
#pragma once

#include "clusterd/core/model/copies.hpp"
#include "resources/driver.hpp"

namespace clusterd {

// The attributes that all replicated types have, and those that the worker adds.
struct ReplicationSettings {
    std::string node, peer;                 // The nodes' names.
    std::string own_address, peer_address;  // Their addresses on the link that carries the replication.
    ReplicationMode mode = ReplicationMode::sync;
};
ReplicationSettings replication_settings(ResourceSpec const& resource);

// A random id that is never 0.
CopyId draw_copy_id();

class ServerProcess {
public:
    struct Status {
        int pid = 0;      // It is 0 if no server runs.
        std::string end;  // How the last server ended, such as "exited with status 1". It is empty if that is not known.
    };

    ServerProcess(std::string resource, DriverContext const& context)
        : resource_(std::move(resource)), guard_(context.guard), events_(context.events) {}

    // Kills whatever an earlier server has left, and starts the program. Its output goes to `output_fd`, or to clusterd's log.
    Result<Done> start(std::vector<std::string> argv, std::string const& user, std::vector<std::string> environment = {},
                       int output_fd = -1);
    [[nodiscard]] Result<Status> status() const;
    // An upgrade has replaced the file of the program that runs.
    bool program_is_replaced() const;
    // Sends the signal, unless it is 0, and waits until the server has exited.
    Result<Done> end(int signal, Instant deadline);

private:
    std::string resource_;
    GuardClient& guard_;
    GuardEvents& events_;
};

}  // namespace clusterd
