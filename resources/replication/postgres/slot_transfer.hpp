// What a round of slot_round.hpp uses to query both servers, and to bring a slot's files from the primary. Every call blocks.
#pragma once

#include "resources/replication/postgres/connection.hpp"
#include "resources/replication/postgres/installation.hpp"

#include <atomic>

namespace clusterd::postgres {

// Slot names become parts of paths and statements.
bool is_slot_name(std::string const& name);

class SlotTransfer {
public:
    SlotTransfer(Installation const& installation, std::atomic<bool> const& cancelled)
        : installation_(installation), cancelled_(cancelled) {}

    Result<PostgresRow> ask_primary(std::string const& statement) const;
    // These use the replica.
    Result<Done> open(PostgresSession& session, std::string const& database) const;
    Result<PostgresRow> ask(PostgresSession& session, std::string const& statement) const;

    // Reads a file of the primary. A missing file is empty.
    Result<std::string> fetch(std::string const& path) const;
    // Gives the replica the WAL from `from` on, which it keeps until its next restart.
    Result<Done> fetch_log(PostgresSession& replica, Lsn from) const;
    bool has_segment(Lsn position, std::uint64_t segment_size) const;

private:
    Installation const& installation_;
    std::atomic<bool> const& cancelled_;
};

}  // namespace clusterd::postgres
