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

// Finds the local sessions that wait for a lock, as clusterd's do behind VACUUM FULL of a catalog.
class LockedSessions {
public:
    // Call this after a look has failed. A server that is silent must have put a further session in the queue.
    void note_failure(int postmaster, bool was_silent);
    // The session that was found still waits. Each look would leave another behind, so one is due only after a while.
    bool postpones_look() const;
    bool explains_failure() const { return newest_ != 0; }

private:
    std::vector<int> waiting_;
    int newest_ = 0;
    Instant found_at_ = long_ago;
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
