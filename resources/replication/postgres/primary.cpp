#include "resources/replication/postgres/primary.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/postgres/archive_handover.hpp"
#include "resources/replication/postgres/commit_waiting.hpp"
#include "resources/replication/postgres/launch.hpp"
#include "resources/replication/postgres/server_children.hpp"
#include "resources/replication/postgres/unlogged_tables.hpp"

#include <fmt/format.h>

namespace clusterd::postgres {
namespace {

constexpr Duration repair_interval = std::chrono::seconds(1);
constexpr Duration longest_restore_in_promotion = std::chrono::seconds(3);
constexpr char const* restore_hangs = "restore_command does not return, so the server is restarted without it";
constexpr char const* still_replaying = "the server is still replaying its log. Increase the attribute 'online-timeout'";

// The functions are those that pg_rewind needs. The peer requests a checkpoint before it runs pg_rewind.
constexpr std::string_view role_statements = R"(
    DO $$ BEGIN IF to_regrole('{0}') IS NULL THEN CREATE ROLE {0}; END IF; END $$;
    ALTER ROLE {0} LOGIN REPLICATION CONNECTION LIMIT -1 PASSWORD {1} VALID UNTIL 'infinity';
    DO $$ BEGIN IF current_setting('transaction_timeout', true) IS NOT NULL THEN
        ALTER ROLE {0} SET transaction_timeout = 0; END IF; END $$;
    DO $$ BEGIN IF to_regrole('pg_use_reserved_connections') IS NOT NULL THEN
        GRANT pg_use_reserved_connections TO {0}; END IF; END $$;
    GRANT pg_checkpoint TO {0};
    GRANT CONNECT ON DATABASE postgres TO {0};
    GRANT EXECUTE ON FUNCTION pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean), pg_read_binary_file(text),
        pg_read_binary_file(text, bigint, bigint, boolean) TO {0})";

// pg_rewind fetches all of pg_wal, including the unused segments. Its call matches these argument types better than those of the
// built-in function, and it skips a file for which it gets null. Any other caller gets the built-in function, with its own rights.
constexpr std::string_view rewind_filter_statement = R"(
    SET LOCAL lock_timeout = '200ms';
    CREATE OR REPLACE FUNCTION pg_catalog.pg_read_binary_file(text, bigint, integer, boolean) RETURNS bytea LANGUAGE sql
    SET search_path = pg_catalog AS $$ SELECT pg_read_binary_file($1, $2, $3::bigint, $4)
        WHERE current_setting('application_name') <> '{}' OR $1 !~ '^pg_wal/[0-9A-F]{{24}}([.]partial)?$' $$;
    DO $$ BEGIN IF (SELECT proacl IS NOT NULL FROM pg_proc WHERE oid = to_regprocedure('pg_read_binary_file(text, int8, int4, bool)'))
        THEN RAISE 'clusterd does not speed up pg_rewind, because of the default privileges for functions'; END IF; END $$)";

// The server does not tell which session has the snapshot or the page that the replay waits for.
constexpr char const* conflicts_query = R"(
    SELECT (SELECT count(pg_terminate_backend(c.pid)) FROM pg_stat_get_activity(NULL) c
            WHERE c.backend_type = 'client backend' AND c.application_name <> 'clusterd-control'
            AND CASE WHEN s.wait_event_type = 'Lock' THEN c.pid IN (
                SELECT held.pid FROM pg_locks held JOIN pg_locks wanted USING (database, relation)
                WHERE wanted.pid = s.pid AND NOT wanted.granted) ELSE c.state <> 'idle' END)
    FROM pg_stat_get_activity(NULL) s
    WHERE s.backend_type = 'startup' AND (s.wait_event_type IN ('Lock', 'BufferPin') OR s.wait_event LIKE 'RecoveryConflict%'))";

// A slot that has exceeded its limit is useless until it is created again.
constexpr std::string_view slot_statements = R"(
    SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = '{0}' AND wal_status = 'lost' AND NOT active;
    SELECT pg_create_physical_replication_slot('{0}', true) WHERE NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = '{0}'))";

}  // namespace

bool end_conflicting_sessions(LocalServer& server, Instant deadline) {
    auto const row = server.query(conflicts_query, deadline);
    return row && row->exists;
}

Result<Done> drop_old_slots(LocalServer& server, Instant deadline) {
    std::string const slots = fmt::format(
        " FROM pg_replication_slots WHERE slot_name ~ '^clusterd_[0-9a-f]{{16}}$' AND (slot_name <> '{}' OR "
        "(SELECT count(*) FROM pg_replication_slots) >= current_setting('max_replication_slots')::int)",
        archive_slot);
    auto const unused =
        server.await("SELECT count(pg_terminate_backend(active_pid)) = 0" + slots, "an old slot to be released", deadline);
    if (!unused) return unused.failure();
    auto const dropped = server.query("SELECT pg_drop_replication_slot(slot_name)" + slots, deadline);
    if (!dropped) return dropped.failure();
    return Done{};
}

// Everything here precedes the first write: the timeline's name, the slot that keeps its log, and the setting for commits.
Result<Done> Primary::begin_timeline(ServerView const& view, bool waiting, Instant deadline) {
    LogEnd next = view.end;
    next.timeline = installation_.data.newest_timeline(view.end.timeline) + 1;
    next.promotions.erase(next.promotions.lower_bound(next.timeline), next.promotions.end());
    next.promotions[next.timeline] = draw_copy_id();
    if (auto const named = installation_.data.set_promotions(next.promotions); !named) return named.failure();
    if (auto const slot = server_.query(fmt::format(slot_statements, next.replica_name()), deadline); !slot) return slot.failure();
    if (view.synchronous_standby == (waiting ? absent_standby : "")) return Done{};
    return server_.set("synchronous_standby_names", waiting ? absent_standby : "", deadline);
}

Result<Done> Primary::keep_unlogged_tables(Instant deadline) {
    int const postmaster = installation_.data.running_server();
    RestoreWatch restore;
    bool has_ended = false;
    do {
        auto const possible = can_restore_unlogged_tables(installation_, server_, deadline);
        if (!possible) return possible.failure();
        if (!*possible) return Done{};
        if (has_ended) return restore_unlogged_tables(installation_);
        auto const view = server_.view(deadline);
        if (!view) return view.failure();
        if (view->replay_paused) (void)server_.query("SELECT pg_wal_replay_resume()", deadline);
        restore_hung_ = restore.observe(postmaster) >= longest_restore_in_promotion;
        if (restore_hung_) return Error{restore_hangs};
        has_ended = view->replay_idle;
    } while (has_ended || pause_before(deadline));
    return Error{still_replaying};
}

// The startup process may notice the request and then sleep for wal_retrieve_retry_interval. Another request wakes it.
Result<Done> Primary::await_promotion(Instant deadline) {
    if (auto const requested = server_.query("SELECT pg_promote(false)", deadline); !requested) return requested.failure();
    int const postmaster = installation_.data.running_server();
    RestoreWatch restore;
    while (pause_before(deadline)) {
        constexpr char const* question = "SELECT NOT pg_is_in_recovery()";
        auto promoted = server_.query(question, deadline);
        if (!promoted) promoted = server_.query(question, deadline);  // A conflict with the replay can end this connection too.
        if (!promoted) return promoted.failure();
        if (promoted->is_true(0)) return installation_.data.remove("promote");
        restore_hung_ = restore.observe(postmaster) >= longest_restore_in_promotion;
        if (restore_hung_) return Error{restore_hangs};
        if (end_conflicting_sessions(server_, deadline)) (void)server_.query("SELECT pg_promote(false)", deadline);
        (void)server_.query(
            "SELECT pg_promote(false) FROM pg_stat_get_activity(NULL) WHERE wait_event = 'RecoveryRetrieveRetryInterval'",
            deadline);
    }
    return Error{still_replaying};
}

Result<Done> Primary::promote(bool waiting, Instant deadline) {
    restore_hung_ = false;
    if (auto const ended = server_.end_earlier_connections(deadline); !ended) return ended.failure();
    auto const before = server_.view(deadline);
    if (!before) return before.failure();
    if (!before->primary) {
        Result<Done> done = drop_old_slots(server_, deadline);
        if (done) done = begin_timeline(*before, waiting, deadline);
        if (done) done = keep_unlogged_tables(deadline);
        if (done) done = await_promotion(deadline);
        if (!done) return done;
    }
    if (auto const finished = finish_unlogged_tables(installation_, server_, deadline); !finished) return finished.failure();
    auto const after = server_.view(deadline);
    if (!after) return after.failure();
    if (!after->end.promotions.contains(after->end.timeline)) {
        // A restore_command can reveal timelines of which the data directory has no trace.
        Promotions promotions = after->end.promotions;
        promotions[after->end.timeline] = draw_copy_id();
        if (auto const named = installation_.data.set_promotions(promotions); !named) return named.failure();
    }
    password_.clear();
    next_repair_ = long_ago;
    waiting_ = false;
    // A strict server has waited since its start, so it needs no proof. The replica gets its turn with set_waiting().
    if (waiting && before->synchronous_standby.empty()) return set_waiting(true, deadline);
    return Done{};
}

Result<Done> Primary::set_waiting(bool waiting, Instant deadline) {
    waiting_ = false;
    if (!waiting) return stop_waiting(server_, deadline);
    auto const view = server_.view(deadline);
    if (!view) return view.failure();
    auto const started = start_waiting(server_, view->end.replica_name(), deadline);
    waiting_ = static_cast<bool>(started);
    return started;
}

Result<Done> Primary::provide_role(Instant deadline) {
    auto const password = installation_.password();
    if (!password) return password.failure();
    // A restored dump or an administrator may have changed the role. Each change gives its row a new xmin.
    std::string const version = fmt::format("SELECT xmin FROM pg_authid WHERE rolname = '{}'", replication_role);
    auto const found = server_.query(version, deadline);
    if (!found) return found.failure();
    if (found->exists && found->text(0) == role_version_ && *password == password_) return Done{};
    auto const verifier = server_.verifier(*password);
    if (!verifier) return verifier.failure();
    // A failed statement must not bring the verifier into the server's log.
    auto const made = server_.query("SET LOCAL lock_timeout = '200ms'; SET LOCAL log_min_error_statement = panic;" +
                                        fmt::format(role_statements, replication_role, sql_literal(*verifier)),
                                    deadline);
    if (!made) return made.failure();
    (void)server_.query(fmt::format(rewind_filter_statement, rewind_application), deadline);
    password_ = *password;
    if (auto const row = server_.query(version, deadline); row && row->exists) role_version_ = row->text(0);
    return Done{};
}

Result<Done> Primary::provide_access(ServerView const& view, Instant deadline) {
    if (auto const role = provide_role(deadline); !role) return role.failure();
    if (auto const slot = server_.query(fmt::format(slot_statements, view.end.replica_name()), deadline); !slot)
        return slot.failure();
    auto const file = server_.query("SHOW hba_file", deadline);
    if (!file) return file.failure();
    auto const changed = admit_peer(installation_, file->text(0));
    if (!changed) return changed.failure();
    if (!*changed) return Done{};
    auto const reloaded = server_.query("SELECT pg_reload_conf()", deadline);
    if (!reloaded) return reloaded.failure();
    return Done{};
}

void Primary::look(ServerView const& view, CopyState& state, Instant deadline) {
    bool const names_replica = view.synchronous_standby == view.end.replica_name();
    if (!waiting_) waiting_ = names_replica;
    state.acknowledged = view.acknowledged;
    if (view.acknowledged) problem_.clear();
    if (!view.acknowledged && boot_now() >= next_repair_) {
        next_repair_ = boot_now() + repair_interval;
        auto const provided = provide_access(view, deadline);
        problem_ = provided ? "" : "cannot prepare the server for its replica: " + provided.error();
    }
    state.message = problem_;
    bool const strict = installation_.pair.mode == ReplicationMode::strict;
    bool const as_set = names_replica || (!*waiting_ && (!strict || view.synchronous_standby == absent_standby));
    if (as_set) return;
    // Without a confirmed offset, the core marks the replica and enters sync again. In strict mode it does not react.
    state.acknowledged.reset();
    state.message = "synchronous_standby_names was changed by something other than clusterd";
    if (strict) (void)server_.set("synchronous_standby_names", view.end.replica_name(), deadline);
}

}  // namespace clusterd::postgres
