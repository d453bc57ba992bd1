// Requests to the daemon of this machine, over its Unix socket. Called by Daemon. Boost.Beast reads the answers; libcurl, which is asked where the
// daemon is far away, would add 29 libraries and more than half to the time that every command takes to start.
#pragma once

#include "clusterd/platform/daemon/socket_client.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"

namespace clusterd::tool {

class LocalDaemon {
public:
    explicit LocalDaemon(std::string socket);
    ~LocalDaemon();
    LocalDaemon(LocalDaemon const&) = delete;
    LocalDaemon& operator=(LocalDaemon const&) = delete;

    // As Daemon::request. One connection serves one request after the other: who waits for something keeps its place with a daemon that is asked by many.
    Reply request(std::string const& method, std::string const& path, std::string const& body, Duration patience);

private:
    std::string socket_;
    SocketClient client_;
};

}  // namespace clusterd::tool
