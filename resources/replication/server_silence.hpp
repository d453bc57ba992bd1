// Tells a server that is too busy to answer its driver from one that hangs, by the rules of a health check's `patience`.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/core/model/time.hpp"

namespace clusterd {

// Whether the process has begun to exit, or is gone. It closes its files before its parent learns of its end.
bool server_is_exiting(int pid);

class ServerSilence {
public:
    struct Effort {
        Duration computed{};
        std::int64_t disk_bytes = 0;
    };

    ServerSilence(ResourceSpec const& resource, Duration hang_timeout);

    bool lasts() const { return since_ != forever; }
    Duration length(Instant now) const { return now - since_; }
    void end() { since_ = forever; }
    // Call this after each look that has failed. While the silence `is_explained`, it does not count.
    bool is_hang(Instant now, int pid, int port, bool is_explained);

private:
    bool has_answered_clients(int port, Duration within) const;

    Duration const hang_timeout_;
    std::string const peer_address_;
    bool const has_one_thread_;  // What it sends meanwhile is only "BUSY".
    Instant since_ = forever, last_sign_ = long_ago, last_progress_ = long_ago, sampled_ = long_ago;
    Effort effort_;
};

}  // namespace clusterd
