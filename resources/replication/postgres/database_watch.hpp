// Repeats the sweep of database_sweep.hpp on a replica, and reports a replica that could not serve all of its databases.
//
// The primary sweeps only after its start, and while either node has a defect. A library or collation that the primary lacks too is
// no reason to refuse a move.
#pragma once

#include "clusterd/core/model/copy_orders.hpp"
#include "resources/replication/postgres/database_sweep.hpp"
#include "resources/replication/postgres/local_server.hpp"

#include <future>

namespace clusterd::postgres {

class DatabaseWatch {
public:
    DatabaseWatch(Installation const& installation, LocalServer& server) : installation_(installation), server_(server) {}
    DatabaseWatch(DatabaseWatch const&) = delete;
    DatabaseWatch& operator=(DatabaseWatch const&) = delete;
    ~DatabaseWatch() { cancelled_ = true; }

    // Completes the state of a running server. It never waits for a sweep.
    void look(ServerView const& view, CopyView const& cluster, CopyState& state, Instant deadline);
    // The server has stopped.
    void reset();

private:
    void advance_sweeps(bool repeats);
    void describe_primary(std::string const& replica, CopyState& state) const;
    void describe_replica(CopyState& state);
    std::string leftovers() const;
    std::int64_t last_change_of_locales() const;

    Installation const& installation_;
    LocalServer& server_;
    bool was_primary_ = false;
    Instant next_listing_ = long_ago;
    std::uint64_t newest_ = 0;    // The highest id of a database.
    std::uint64_t sweeping_ = 0;  // Its value when the last sweep began.
    std::uint64_t swept_ = 0;     // Its value when the last finished sweep began.
    Instant sweep_began_ = long_ago;
    Instant next_sweep_ = long_ago;
    std::vector<DatabaseDefect> defects_;
    std::string primary_leftovers_;
    Instant in_doubt_since_ = forever;
    std::atomic<bool> cancelled_ = false;
    std::future<DatabaseSweep> sweep_;  // It is last, because its destructor waits for the thread.
};

}  // namespace clusterd::postgres
