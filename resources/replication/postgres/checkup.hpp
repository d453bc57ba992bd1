// Looks for what a lasting connection does not notice: a server that admits nobody, and settings that would defeat a recovery.
#pragma once

#include "clusterd/core/model/copy_trouble.hpp"
#include "resources/replication/lasting_fact.hpp"
#include "resources/replication/postgres/archive_watch.hpp"
#include "resources/replication/postgres/local_server.hpp"
#include "resources/replication/postgres/tools.hpp"

namespace clusterd::postgres {

// The server refuses clusterd's account, which says nothing about its other clients.
bool is_about_own_login(std::string const& error);

class Checkup {
public:
    Checkup(Installation const& installation, LocalServer& server, DriverContext const& context)
        : installation_(installation), server_(server), context_(context) {}

    // Returns the value of CopyState::warning, which is renewed every five seconds. It fails if the postmaster does not respond.
    Result<std::string> run(Instant deadline);
    // Why the next start would fail, as of the last run. It is empty if no reason is known.
    std::string const& start_obstacle() const { return settings_obstacle_.empty() ? access_obstacle_ : settings_obstacle_; }
    // Adds what a primary refuses its clients, as of the last run.
    void describe_refusal(bool is_primary, CopyState& state) const;

private:
    Result<std::string> check_read_only(Instant deadline);
    void check_locks(Instant deadline);
    Result<std::string> connect_anew(Instant deadline);
    Result<std::string> check_settings(Instant deadline);
    Result<std::string> check_access_and_slots(Instant deadline);

    Installation const& installation_;
    LocalServer& server_;
    DriverContext const& context_;
    ArchiveWatch archive_;
    Instant next_ = long_ago;
    std::string warning_, refuses_, refusal_, lock_wait_;
    LastingFact queue_;
    std::string settings_obstacle_, access_obstacle_;
    std::string harmless_settings_;  // The server cannot apply these now, but can start with them.
};

}  // namespace clusterd::postgres
