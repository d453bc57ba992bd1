// Requests to another machine's clusterd-remote, over TLS, by libcurl, which is loaded with the first one. Called by Daemon.
#pragma once

#include "clusterd/programs/clusterctl/client/daemon.hpp"

namespace clusterd::tool {

class RemoteDaemon {
public:
    RemoteDaemon(std::string url, ClientFiles files);  // https://NODE:7781
    ~RemoteDaemon();
    RemoteDaemon(RemoteDaemon const&) = delete;
    RemoteDaemon& operator=(RemoteDaemon const&) = delete;

    // As Daemon::request. One connection serves one request after the other.
    Reply request(std::string const& method, std::string const& path, std::string const& body, Duration patience);

private:
    std::string url_;
    ClientFiles files_;
    void* curl_ = nullptr;
};

}  // namespace clusterd::tool
