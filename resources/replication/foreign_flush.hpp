// Writes a foreign copy to the disk before the copy can be chosen. A restore leaves its files in the page cache, and the server
// flushes only what it changes itself.
#pragma once

#include "resources/replication/server_process.hpp"

#include <future>

namespace clusterd {

class ForeignFlush {
public:
    // Shows a running server on foreign data as still starting until its filesystems are flushed.
    void complete(ServerProcess const& process, CopyState& state);

private:
    std::future<Result<Done>> flush_;
    bool flushed_ = false;
    std::string failure_;
};

}  // namespace clusterd
