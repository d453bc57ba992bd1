// Notices a server that cannot finish starting without more WAL. A server that follows nobody would wait for that WAL forever.
//
// The server admits no connection yet, and its log may go anywhere, so only its startup process can be watched.
#pragma once

#include "clusterd/core/model/time.hpp"

#include <string>

namespace clusterd::postgres {

class StalledStart {
public:
    // Call this at each look while the server starts. It returns true once the startup process has slept on one WAL file for long.
    bool observe(int postmaster);

private:
    std::string title_;  // It names the WAL file.
    Instant since_ = forever;
    int samples_ = 0;
    int busy_samples_ = 0;
};

}  // namespace clusterd::postgres
