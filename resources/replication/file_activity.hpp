// Tells a server that is busy with its files from one that hangs, at times when the server cannot be asked.
#pragma once

#include "resources/replication/server_process.hpp"

namespace clusterd {

class FileActivity {
public:
    explicit FileActivity(ResourceSpec const& resource);

    // Whether the process has read or written a notable amount within `hang-timeout`. A new process gets that time too.
    bool continues(int pid);
    // Waits for a server that is shutting down. It returns false if the server still works at the deadline, and fails if it hangs.
    Result<bool> await_exit(ServerProcess& process, Instant deadline);
    // Makes the core wait for such a server.
    Result<Done> describe_shutdown(int pid, CopyState& state);

private:
    Duration const patience_;
    int pid_ = 0;
    std::uint64_t bytes_ = 0;
    Instant changed_ = long_ago;
};

}  // namespace clusterd
