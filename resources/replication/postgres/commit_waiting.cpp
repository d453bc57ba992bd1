#include "resources/replication/postgres/commit_waiting.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/postgres/launch.hpp"

#include <fmt/format.h>

namespace clusterd::postgres {
namespace {

constexpr char const* standby_setting = "synchronous_standby_names";
constexpr Duration longest_release = std::chrono::milliseconds(500);

class ProbeCommit {
public:
    explicit ProbeCommit(LocalServer& server) : server_(server) {}

    Result<Done> open(Instant deadline) {
        if (auto const opened = server_.open(connection_, deadline); !opened) return opened.failure();
        auto const set = connection_.query("SET synchronous_commit = on", deadline);
        if (!set) return set.failure();
        return Done{};
    }

    // Commits once. Returns true if the commit is waiting for a standby, and false if it has finished.
    Result<bool> waits(Instant deadline) {
        if (auto const sent = connection_.send(log_write); !sent) return sent.failure();
        std::string const waiting =
            fmt::format("SELECT wait_event = 'SyncRep' FROM pg_stat_get_activity({})", connection_.backend_pid());
        while (!connection_.has_answer()) {
            auto const seen = server_.query(waiting, deadline);
            if (!seen) return seen.failure();
            if (seen->is_true(0)) return true;
            if (!pause_before(deadline)) return Error{"a test commit did not finish in time"};
        }
        auto const finished = connection_.receive(deadline);
        if (!finished) return finished.failure();
        return false;
    }

    bool finished() { return connection_.has_answer(); }

    // A process that waits for a standby does not notice that its client has gone.
    void abandon(Instant deadline) {
        if (!finished()) (void)server_.query(fmt::format("SELECT pg_terminate_backend({})", connection_.backend_pid()), deadline);
    }

    Result<Done> await_end(Instant deadline) {
        auto const ended = connection_.receive(deadline);
        if (!ended) return Error{"commits still wait for the replica: " + ended.error()};
        return Done{};
    }

private:
    LocalServer& server_;
    PostgresSession connection_;
};

Result<Done> await_waiting_commit(ProbeCommit& probe, Instant deadline) {
    do {
        auto const waits = probe.waits(deadline);
        if (!waits) return waits.failure();
        if (*waits) return Done{};
    } while (pause_before(deadline));
    return Error{"commits do not wait for the replica yet, because the checkpointer is busy"};
}

// The file is read as well, because an earlier agent host may have ended between its change and the reload.
Result<bool> was_turned_off(LocalServer& server, Instant deadline) {
    auto const row =
        server.query(fmt::format("SELECT current_setting('{0}') = '' OR EXISTS (SELECT FROM pg_file_settings WHERE name = "
                                 "'{0}' AND applied AND setting = '')",
                                 standby_setting),
                     deadline);
    if (!row) return row.failure();
    return row->is_true(0);
}

}  // namespace

Result<Done> stop_waiting(LocalServer& server, Instant deadline) {
    if (auto const set = server.set(standby_setting, "", deadline); !set) return set.failure();
    // From then on no standby can release a commit, so a commit that finishes proves that the flag is off.
    auto const unnamed = server.await("SELECT NOT EXISTS (SELECT FROM pg_stat_replication WHERE sync_priority > 0)",
                                      "the WAL senders to read the new setting", deadline);
    if (!unnamed) return unnamed.failure();
    ProbeCommit probe(server);
    if (auto const opened = probe.open(deadline); !opened) return opened.failure();
    auto const waits = probe.waits(deadline);
    if (!waits) return waits.failure();
    return *waits ? probe.await_end(deadline) : Done{};
}

Result<Done> start_waiting(LocalServer& server, std::string const& replica_name, Instant deadline) {
    if (auto const ended = server.end_earlier_connections(deadline); !ended) return ended.failure();
    // If the checkpointer were still about to clear the flag, it could do so after the proof.
    auto const off = was_turned_off(server, deadline);
    if (!off) return off.failure();
    if (*off) {
        if (auto const settled = stop_waiting(server, deadline); !settled) return settled.failure();
    }
    ProbeCommit probe(server);
    if (auto const opened = probe.open(deadline); !opened) return opened.failure();
    Result<Done> done = server.set(standby_setting, absent_standby, deadline);
    if (done) done = await_waiting_commit(probe, deadline);
    if (done) done = server.set(standby_setting, replica_name, deadline);
    // The commits that wait are released by the replica's next reply, and an idle replica replies only every ten seconds.
    Instant const patience = std::min(deadline, boot_now() + longest_release);
    while (done && !probe.finished() && pause_before(patience)) (void)server.query(log_write, deadline);
    probe.abandon(deadline);
    return done;
}

}  // namespace clusterd::postgres
