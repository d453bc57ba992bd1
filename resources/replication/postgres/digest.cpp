#include "resources/replication/postgres/digest.hpp"

#include "agents/text.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/postgres/local_server.hpp"

#include <fmt/format.h>

#include <set>
#include <thread>

namespace clusterd::postgres {
namespace {

constexpr Duration digest_login_timeout = std::chrono::seconds(5);
constexpr Duration digest_poll_interval = std::chrono::milliseconds(50);
constexpr Duration longest_snapshot_wait = std::chrono::minutes(2);
constexpr char const* begin_reading = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; ";

// Values have the same exact text on both nodes, and a statement ends soon after its connection.
constexpr char const* digest_options =
    "-c client_encoding=SQL_ASCII -c extra_float_digits=3 -c DateStyle=ISO -c IntervalStyle=postgres -c TimeZone=UTC0 "
    "-c bytea_output=hex -c lc_monetary=C -c quote_all_identifiers=off -c client_connection_check_interval=200 "
    "-c max_parallel_workers_per_gather=0";

// Each row has the name of a part, and a statement that sums the hashes of a table's rows.
// - The omitted columns of the catalogs are changed outside of transactions. Each promotion salts clusterd's password anew.
// - The text of a bytea may exceed the server's limit, so it is hashed first.
// - No user's code may run as the superuser. Virtual columns are omitted, and TABLESAMPLE refuses a view in a table's place.
// - A snapshot does not protect against TRUNCATE or a rewrite, but these change the file's number.
constexpr std::string_view tables_cursor = R"(
    DECLARE tables NO SCROLL CURSOR FOR
    SELECT CASE WHEN c.relisshared THEN 'roles and other global objects'
                WHEN c.oid = 'pg_largeobject'::regclass THEN format('large objects in %I', current_database())
                WHEN n.nspname IN ('pg_catalog', 'information_schema') THEN format('definitions in %I', current_database())
                ELSE format('table %I.%I.%I', current_database(), n.nspname, c.relname) END,
           format($$SELECT concat(sum(('x' || left(h, 16))::bit(64)::int8), '/', sum(('x' || right(h, 16))::bit(64)::int8), ';'),
                           %s IN (0, pg_relation_filenode(%L))
                    FROM (SELECT encode(sha256(convert_to(ROW(%s)::text, 'SQL_ASCII')), 'hex') h
                          FROM ONLY %I.%I TABLESAMPLE SYSTEM (100) %s OFFSET 0) hashes$$,
                  c.relfilenode, format('%I.%I', n.nspname, c.relname),
                  (SELECT string_agg(format(CASE WHEN atttypid = 'bytea'::regtype THEN 'sha256(%I)' ELSE '%I' END, attname), ','
                                     ORDER BY attnum)
                   FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated <> 'v'
                   AND NOT (n.nspname = 'pg_catalog' AND attname ~ '^(rel|dat)(pages|tuples|allvisible|allfrozen|has|frozenxid|minmxid)')),
                  n.nspname, c.relname, CASE WHEN c.oid = 'pg_authid'::regclass THEN $$WHERE rolname <> '{}'$$ END)
    FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE c.relkind IN ('r', 'm') AND c.relpersistence = 'p' AND c.relispopulated
      AND c.oid NOT IN ('pg_statistic'::regclass, 'pg_statistic_ext_data'::regclass)
      AND (NOT c.relisshared OR current_database() = 'postgres')
    ORDER BY n.nspname, c.relname;
    SAVEPOINT unlocked)";

// Whether a client, or the replay, waits for the session {0}. Copying or dropping a database waits for its sessions, too.
constexpr std::string_view waiting_query = R"(
    SELECT EXISTS (SELECT FROM pg_stat_activity
                   WHERE CASE WHEN backend_type = 'startup' THEN wait_event_type IN ('Lock', 'BufferPin') OR wait_event ~ '^RecoveryConflict'
                              WHEN wait_event_type = 'Lock' THEN {0} = ANY (pg_blocking_pids(pid)) END)
        OR EXISTS (SELECT FROM pg_locks WHERE classid = 'pg_database'::regclass AND mode IN ('ShareLock', 'AccessExclusiveLock')
                   AND objid = (SELECT datid FROM pg_stat_activity WHERE pid = {0})))";
constexpr int most_looks_at_waiting = 3;

// The statement was cancelled, did not get its lock, or its table was dropped or renamed.
bool shows_busy_table(std::string const& sqlstate) {
    return sqlstate == "57014" || sqlstate == "55P03" || sqlstate == "42P01" || sqlstate == "42703";
}

class CopyReader {
public:
    CopyReader(Installation const& installation, ComparisonLink& link) : installation_(installation), link_(link) {}

    Result<Digests> run() {
        if (auto const opened = open(control_, "postgres"); !opened) return opened.failure();
        if (auto const opened = link_.gives_way() ? open(lookout_, "postgres") : Done{}; !opened) return opened.failure();
        for (std::string database;;) {
            auto const next = database_after(database);
            if (!next) return next.failure();
            if (next->empty()) break;
            database = *next;
            if (auto const read = read_database(database); !read)
                return Error{fmt::format("in the database {}: {}", one_line(database), gave_up_.empty() ? read.error() : gave_up_)};
        }
        for (std::string const& part : busy_) digests_[part] = busy_part;
        return digests_;
    }

private:
    Result<Done> open(PostgresSession& connection, std::string const& database) const {
        return log_in_locally(connection, installation_,
                              {{"dbname", database}, {"application_name", "clusterd-verify"}, {"options", digest_options}},
                              boot_now() + digest_login_timeout);
    }

    Result<PostgresRow> ask(PostgresSession& connection, std::string const& statement) {
        return connection.query(statement, forever, [this] { return link_.cancelled() || !give_way(); });
    }

    Result<std::string> receive() {
        return link_.receive_while([this] { return give_way(); });
    }

    // Cancelling the statement releases its table. If somebody still waits, then for the snapshot or the connection.
    Result<Done> give_way() {
        int const pid = holder_.is_open() ? holder_.backend_pid() : reader_.backend_pid();
        if (!link_.gives_way() || pid == 0 || boot_now() < next_look_) return Done{};
        next_look_ = boot_now() + digest_poll_interval;
        auto const waits = lookout_.query(fmt::format(waiting_query, pid), boot_now() + digest_login_timeout);
        looks_at_waiting_ = waits && waits->is_true(0) ? looks_at_waiting_ + 1 : 0;
        if (!waits) gave_up_ = waits.error();
        if (looks_at_waiting_ >= most_looks_at_waiting)
            gave_up_ = link_.on_primary() ? "a client had to wait for the comparison" : "the replay had to wait for the comparison";
        if (!gave_up_.empty()) return Error{gave_up_};
        if (looks_at_waiting_ == 1 && reads_rows_)
            (void)lookout_.query(fmt::format("SELECT pg_cancel_backend({})", pid), boot_now() + digest_login_timeout);
        return Done{};
    }

    // The name is empty after the last database.
    Result<std::string> database_after(std::string const& previous) {
        if (link_.replica_follows() && !link_.on_primary()) return receive();
        auto const row = ask(control_, "SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2 AND datname > " +
                                           sql_literal(previous) + " ORDER BY 1 LIMIT 1");
        if (!row) return row.failure();
        if (link_.replica_follows()) link_.send(row->text(0));
        return row->text(0);
    }

    Result<Done> read_database(std::string const& database) {
        Result<Done> done = Done{};
        if (!link_.replica_follows())
            done = begin(reader_, database);
        else
            done = link_.on_primary() ? share_snapshot(database) : import_snapshot(database);
        holder_.close();
        if (done) done = read_tables();
        if (!done || !link_.replica_follows()) return done;
        // The primary's transaction keeps the row versions that the replica is still reading.
        link_.send("finished");
        auto const finished = receive();
        reader_.close();
        return finished ? done : finished.failure();
    }

    Result<Done> begin(PostgresSession& connection, std::string const& database, std::string const& statement = "SELECT") {
        if (auto const opened = open(connection, database); !opened) return opened.failure();
        auto const begun = ask(connection, begin_reading + statement);
        if (!begun) return begun.failure();
        return Done{};
    }

    // Returns the snapshot's name.
    Result<std::string> export_snapshot(PostgresSession& connection, std::string const& database) {
        if (auto const begun = begin(connection, database); !begun) return begun.failure();
        auto const row = ask(connection, "SELECT pg_export_snapshot()");
        if (!row) return row.failure();
        return row->text(0);
    }

    // The commit flushes the log, so the replica receives everything before this position at once.
    Result<Done> send_position() {
        auto const row = ask(control_, "SELECT pg_logical_emit_message(true, 'clusterd', '')");
        if (!row) return row.failure();
        link_.send(row->text(0) + "\n" + history());
        return Done{};
    }

    std::string history() const { return format_promotions(installation_.data.promotions()); }

    Result<Done> await_position() {
        auto const message = receive();
        if (!message) return message.failure();
        std::string const position = message->substr(0, message->find('\n'));
        if (*message != position + "\n" + history()) return Error{"the replica does not follow this primary yet"};
        for (Instant const end = boot_now() + longest_snapshot_wait; boot_now() < end;) {
            auto const reached =
                ask(control_, "SELECT pg_is_in_recovery() AND pg_last_wal_replay_lsn() >= " + sql_literal(position));
            if (!reached) return reached.failure();
            if (reached->is_true(0)) return Done{};
            std::this_thread::sleep_for(digest_poll_interval);
        }
        return Error{"the replica is more than two minutes behind in its replay. Try again when it has caught up"};
    }

    Result<Done> share_snapshot(std::string const& database) {
        Result<Done> done = begin(holder_, database);
        if (done) done = send_position();
        if (!done) return done;
        auto const source = receive();
        if (!source) return source.failure();
        for (Instant const end = boot_now() + longest_snapshot_wait; boot_now() < end;) {
            auto const name = export_snapshot(reader_, database);
            if (!name) return name.failure();
            if (auto const snapshot = transplanted_snapshot(*source, installation_.data.read("pg_snapshots/" + *name))) {
                link_.send(*snapshot);
                return send_position();
            }
            std::this_thread::sleep_for(digest_poll_interval);
        }
        return Error{
            "the primary has no snapshot that the replica can use. Try again when no transaction has more than 64 savepoints"};
    }

    Result<Done> import_snapshot(std::string const& database) {
        if (auto const reached = await_position(); !reached) return reached.failure();
        auto const name = export_snapshot(holder_, database);
        if (!name) return name.failure();
        std::string const file = "pg_snapshots/" + *name;  // The server removes it when the transaction ends.
        link_.send(installation_.data.read(file));
        auto const snapshot = receive();
        if (!snapshot) return snapshot.failure();
        Result<Done> done = await_position();
        if (done) done = installation_.data.write(file, *snapshot);
        return done ? begin(reader_, database, "SET TRANSACTION SNAPSHOT " + sql_literal(*name)) : done;
    }

    Result<Done> read_tables() {
        if (auto const set = ask(reader_, link_.gives_way() ? "SET lock_timeout = 1000" : "SELECT"); !set) return set.failure();
        if (auto const declared = ask(reader_, fmt::format(tables_cursor, replication_role)); !declared) return declared.failure();
        for (;;) {
            auto const table = ask(reader_, "ROLLBACK TO unlocked; FETCH tables");
            if (!table) return table.failure();
            if (table->text(0).empty()) return Done{};
            std::string const part = one_line(table->text(0));
            reads_rows_ = true;
            auto const digest = ask(reader_, table->text(1));
            reads_rows_ = false;
            if (link_.gives_way() && (digest ? !digest->is_true(1) : shows_busy_table(reader_.failure().sqlstate))) {
                busy_.insert(part);
                continue;
            }
            if (!digest) return Error{fmt::format("cannot read the {}: {}", part, digest.error())};
            if (!digest->is_true(1)) return Error{"the " + part + " was truncated or rewritten during the comparison. Try again"};
            digests_[part] += digest->text(0);
        }
    }

    Installation const& installation_;
    ComparisonLink& link_;
    PostgresSession control_;
    PostgresSession holder_;  // It has the transaction of step 1 or 2.
    PostgresSession reader_;
    Digests digests_;

    // These serve a comparison that gives way.
    PostgresSession lookout_;
    Instant next_look_ = long_ago;
    int looks_at_waiting_ = 0;
    bool reads_rows_ = false;
    std::string gave_up_;
    std::set<std::string> busy_;
};

}  // namespace

Result<Digests> digest_copy(Installation const& installation, ComparisonLink& link) {
    return CopyReader(installation, link).run();
}

}  // namespace clusterd::postgres
