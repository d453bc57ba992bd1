// The server process of a replicated resource. systemd starts it if it has a packaged unit, and otherwise the guard does.
// Either way, an emergency stop spares it unless it is armed.
//
// Run helper programs with OneShot and the kind "copy". They need no permit, and an emergency stop kills them.
#pragma once

#include "clusterd/core/model/copies.hpp"
#include "resources/driver.hpp"
#include "resources/replication/systemd_server.hpp"

namespace clusterd {

// The attributes that all replicated types have, and those that the worker adds.
struct ReplicationSettings {
    std::string node, peer;                 // The nodes' names.
    std::string own_address, peer_address;  // Their addresses on the link that carries the replication.
    ReplicationMode mode = ReplicationMode::sync;
};
ReplicationSettings replication_settings(ResourceSpec const& resource);

// A file for a note on the resource in clusterd's state directory. It is empty if there is no such directory.
std::string note_on_copy(std::string const& resource, char const* kind);

// A random id that is never 0.
CopyId draw_copy_id();

class ServerProcess {
public:
    struct Status {
        int pid = 0;      // It is 0 if no server runs.
        std::string end;  // How the last server ended, such as "exited with status 1". It is empty if that is not known.
    };

    ServerProcess(ResourceSpec resource, DriverContext const& context)
        : resource_(std::move(resource)), unit_(resource_.name), guard_(context.guard) {}
    // For a temporary server, which has no unit.
    ServerProcess(std::string const& resource, DriverContext const& context) : unit_(resource), guard_(context.guard) {
        resource_.name = resource;
    }

    // The unit whose settings the next start takes, or an empty text.
    std::string packaged_unit() const;
    // Kills whatever an earlier server has left, and starts the program.
    Result<Done> start(ServerLaunch launch);
    // Call this once the server has answered. Returns a warning if it lacks its unit's settings.
    std::string confirm_start() const;
    [[nodiscard]] Result<Status> status() const;
    // An upgrade has replaced the file of the program that runs.
    bool program_is_replaced() const;
    // Sends the signal, unless it is 0, and waits until the server has exited.
    Result<Done> end(int signal, Instant deadline);
    // Kills the server and its helpers.
    Result<Done> kill();
    // From arming to disarming, the guard kills the server when the permit ends.
    Result<Done> set_armed(bool armed);

private:
    std::string proven_unit() const;
    Result<Done> start_in_unit(std::string const& packaged, ServerLaunch const& launch) const;

    ResourceSpec resource_;
    SystemdServer unit_;
    GuardClient& guard_;
};

}  // namespace clusterd
