#include "resources/replication/postgres/checkup.hpp"

#include "clusterd/core/model/copy_faults.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

namespace clusterd::postgres {
namespace {

constexpr Duration checkup_interval = std::chrono::seconds(5);
constexpr std::uint64_t newest_tested_version = 18;

// A hostssl line without TLS is listed as an error, but does not prevent a start.
constexpr char const* access_and_slots_query = R"(
    SELECT (SELECT format('%s, line %s: %s', coalesce(to_jsonb(r) ->> 'file_name', current_setting('hba_file')), line_number, error)
            FROM pg_hba_file_rules r WHERE error NOT LIKE '%record cannot match%' LIMIT 1),
           (SELECT count(*) >= current_setting('max_replication_slots')::int FROM pg_replication_slots
            WHERE slot_name !~ '^clusterd_[0-9a-f]{16}$'))";

// clusterd's sessions override this setting, so the loaded files tell. Whoever exempts a role or a database has meant it.
constexpr char const* read_only_query = R"(
    SELECT (SELECT format('%s, line %s', sourcefile, sourceline) FROM pg_file_settings
            WHERE lower(name) = 'default_transaction_read_only' AND applied AND lower(setting) IN ('on', 'true', 'yes', '1')
            AND (pg_stat_file(sourcefile, true)).modification <= pg_conf_load_time() AND NOT pg_is_in_recovery()
            AND NOT EXISTS (SELECT FROM pg_db_role_setting WHERE setconfig::text ~* 'default_transaction_read_only=(of|f|n|0)')
            LIMIT 1))";

// The table that a writer has waited for longest, and the oldest transaction that holds a lock on it.
constexpr char const* waiting_writers_query = R"(
    WITH l AS MATERIALIZED (SELECT * FROM pg_locks WHERE locktype = 'relation' AND NOT pg_is_in_recovery())
    SELECT w.database || '/' || w.relation,
           (SELECT a.pid FROM l held JOIN pg_stat_get_activity(NULL) a USING (pid)
            WHERE held.granted AND (held.database, held.relation) = (w.database, w.relation) ORDER BY a.xact_start LIMIT 1)
    FROM l w WHERE NOT granted AND mode = 'RowExclusiveLock' ORDER BY waitstart LIMIT 1)";

// The others concern only clusterd's account, database or socket, or pass when a client leaves.
bool concerns_all_clients(std::string const& error) {
    return !is_about_own_login(error) &&
           std::ranges::none_of(
               std::array{"database \"", "role \"", ".s.PGSQL.", "Unix socket", "too many", "connection slots", "database system"},
               [&error](char const* sign) { return error.find(sign) != std::string::npos; });
}

}  // namespace

bool is_about_own_login(std::string const& error) {
    return std::ranges::any_of(std::array{"fe_sendauth", "pg_hba.conf", "authentication failed", "not permitted to log in"},
                               [&error](char const* sign) { return error.find(sign) != std::string::npos; });
}

Result<std::string> Checkup::check_read_only(Instant deadline) {
    auto const row = server_.query(read_only_query, deadline);
    if (!row) return row.failure();
    if (row->text(0).empty()) return std::string();
    if (refuses_.empty()) {
        refuses_ = "writes";
        refusal_ = "default_transaction_read_only is on";
    }
    return "Clients cannot write, because default_transaction_read_only is on (" + printable_line(row->text(0)) + "). ";
}

void Checkup::check_locks(Instant deadline) {
    auto const row = server_.query(waiting_writers_query, deadline);
    bool const lasts = queue_.has_lasted(boot_now(), row ? row->text(0) : "", notable_lock_wait);
    lock_wait_ = lasts ? "writers wait for a lock on a table" : "";
    if (lasts && !row->text(1).empty()) lock_wait_ += ", behind the transaction of process " + row->text(1);
}

void Checkup::describe_refusal(bool is_primary, CopyState& state) const {
    if (!is_primary) return;
    if (refuses_.empty() && !lock_wait_.empty()) state.attributes[lock_wait_key] = lock_wait_;
    if (refuses_.empty()) return;
    state.attributes[copy_refuses_key] = refuses_;
    state.attributes[copy_refusal_key] = refusal_;
}

// Any refusal shows that the postmaster works. EAGAIN means that its queue of connections is full.
Result<std::string> Checkup::connect_anew(Instant deadline) {
    PostgresSession fresh;
    refuses_.clear();
    auto const ordinary = log_in_locally(fresh, installation_, {{"application_name", control_application}}, deadline);
    if (ordinary) return std::string();
    std::string const fresh_error = fresh.failure().text;
    auto const opened = server_.open(fresh, deadline, true);
    bool const silent = ms_left(deadline) <= 0 || ordinary.error().find(std::strerror(EAGAIN)) != std::string::npos;
    if (!opened && (silent || !installation_.data.lock_file().ready)) return ordinary.failure();
    if (!silent && concerns_all_clients(ordinary.error())) {
        refuses_ = "sessions";
        refusal_ = failure_in(fresh_error);
        return "The server ends each new connection with an error: clusterd " + ordinary.error() + ". ";
    }
    if (opened) return std::string();
    return "clusterd " + ordinary.error() +
           ". Correct that, because a failover or the loss of the replica needs a new connection. ";
}

Result<std::string> Checkup::check_settings(Instant deadline) {
    auto const obstacle = server_.reload_obstacle(deadline);
    if (!obstacle) return obstacle.failure();
    settings_obstacle_ = *obstacle;
    if (!obstacle->empty())
        return "The server cannot load its configuration: " + *obstacle +
               ". Correct that file now. Until then, the server cannot restart or take over, and a primary's commits hang if the "
               "replica is lost. ";
    // The view has the same error for an invalid value and for one that needs a restart.
    auto const unapplied =
        server_.query("SELECT string_agg(f::text, '') FROM pg_file_settings f WHERE error IS NOT NULL", deadline);
    if (!unapplied) return unapplied.failure();
    if (unapplied->text(0).empty() || unapplied->text(0) == harmless_settings_) return std::string();
    auto const loaded = Tools(installation_, context_).configured(installation_.data, "port", deadline);
    if (loaded) harmless_settings_ = unapplied->text(0);
    if (loaded || ms_left(deadline) <= 0) return std::string();
    settings_obstacle_ = loaded.error();
    return "The next start will fail, because " + loaded.error() + ". Correct that setting. ";
}

Result<std::string> Checkup::check_access_and_slots(Instant deadline) {
    auto const row = server_.query(access_and_slots_query, deadline);
    if (!row) return row.failure();
    std::string warning;
    access_obstacle_ = printable_line(row->text(0));
    if (!access_obstacle_.empty()) warning = "The next start will fail: " + access_obstacle_ + ". Correct that line. ";
    if (row->is_true(1)) warning += "A promotion needs a free replication slot. Drop a slot, or increase max_replication_slots. ";
    return warning;
}

Result<std::string> Checkup::run(Instant deadline) {
    if (boot_now() < next_) return warning_;
    auto warning = connect_anew(deadline);
    if (!warning) return warning;
    next_ = boot_now() + checkup_interval;
    for (auto const& found : {check_read_only(deadline), check_settings(deadline), check_access_and_slots(deadline)}) {
        if (!found && !server_.is_connected()) return warning_;
        *warning += found ? *found : "The server cannot read its configuration: " + found.error() + ". Check its files. ";
    }
    check_locks(deadline);
    *warning += archive_.check(installation_, server_, deadline);
    if (installation_.version() > newest_tested_version)
        *warning += fmt::format("PostgreSQL {} is newer than {}, the last version that clusterd was tested with. Test a failover. ",
                                installation_.version(), newest_tested_version);
    if (!warning->empty()) warning->pop_back();
    warning_ = *warning;
    return warning_;
}

}  // namespace clusterd::postgres
