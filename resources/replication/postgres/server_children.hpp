// What /proc shows of a server that admits no connection, because it is starting or stopping.
#pragma once

#include "clusterd/core/model/time.hpp"
#include "resources/replication/postgres/account.hpp"

#include <string_view>

namespace clusterd::postgres {

// It is empty if the process has exited.
std::string process_file(int pid, char const* name);
// The children whose title begins with `kind`, such as "startup" or "walsender USER".
std::vector<int> children_titled(int postmaster, std::string_view kind);
// A shutdown has ended every process that could commit.
bool sessions_have_ended(int postmaster);
void signal_as(Account const& owner, std::vector<int> const& processes, int signal);

// Tells a server that works from one that hangs.
class ServerActivity {
public:
    // Call this at each look. It is true if a process has lately computed, waited for the disk or changed its title.
    bool observe(int postmaster);

private:
    std::string titles_;
    Instant last_busy_ = long_ago;
};

class RestoreWatch {
public:
    // Returns how long the startup process has been seen waiting for one run of restore_command.
    Duration observe(int postmaster);
    // The number of runs that were seen.
    int runs() const { return runs_; }

private:
    std::string command_;
    int runs_ = 0;
    Instant since_ = long_ago;
};

}  // namespace clusterd::postgres
