#include "resources/replication/mariadb/control.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/mariadb/answers.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include <mysqld_error.h>

namespace clusterd::mariadb {
namespace {

// This statement changes no data, but the server writes it to the binary log.
constexpr char const* logged_no_op = "FLUSH QUERY CACHE";
constexpr char const* log_only_on_primary = "SET lock_wait_timeout = 1, sql_log_bin = NOT @@read_only";
constexpr auto conflict_errors = std::to_array<std::uint64_t>(
    {ER_DUP_ENTRY, ER_DUP_KEY, ER_KEY_NOT_FOUND, ER_TABLE_EXISTS_ERROR, ER_DB_CREATE_EXISTS, ER_DUP_FIELDNAME, ER_DUP_KEYNAME,
     ER_ROW_IS_REFERENCED_2, ER_NO_REFERENCED_ROW_2, ER_SP_ALREADY_EXISTS, ER_TRG_ALREADY_EXISTS, ER_SLAVE_CONVERSION_FAILED});
constexpr int most_read_only_attempts = 5;

Result<Done> read_gtids(Row& row, std::string const& column, GtidList& list) {
    auto parsed = parse_gtids(row[column]);
    if (!parsed) return parsed.failure();
    list = std::move(*parsed);
    return Done{};
}

Result<Done> require_columns(Row const& row, std::initializer_list<char const*> names) {
    for (std::string const name : names)
        if (!row.contains(name)) return Error{"the server's status has no value " + name};
    return Done{};
}

}  // namespace

Result<Done> log_test_event(Settings const& settings, Instant deadline) {
    Session server;
    if (auto opened = server.open(settings.local_login()); !opened) return opened;
    return server.run({log_only_on_primary, logged_no_op}, deadline);
}

Result<Done> restart_log(Settings const& settings, Instant deadline) {
    Session server;
    if (auto opened = server.open(settings.local_login()); !opened) return opened;
    (void)server.run({"SET GLOBAL gtid_strict_mode = OFF", "SET GLOBAL gtid_slave_pos = ''"}, deadline);
    return server.run({"SET GLOBAL gtid_strict_mode = ON", log_only_on_primary,
                       fmt::format("SET SESSION server_id = {}", settings.draw_server_id()), logged_no_op,
                       "SET SESSION server_id = @@global.server_id", logged_no_op},
                      deadline);
}

Result<Done> Control::connect(Instant deadline) {
    if (session_.is_open()) return Done{};
    auto connected = session_.open(settings_.local_login());
    if (!connected && session_.access_denied())
        return Error{fmt::format(
            "clusterd cannot log in. As the database's root, run: SET sql_log_bin = 0; GRANT ALL ON *.* TO {}@localhost "
            "IDENTIFIED BY 'the password in {}' WITH GRANT OPTION",
            replication_account, settings_.password_file)};
    // Some of this session's statements contain the replication password.
    if (connected) connected = session_.run({"SET SESSION sql_log_off = 1, SESSION slow_query_log = 0"}, deadline);
    if (connected) connected = take_over_control(deadline);
    if (!connected) session_.close();
    return connected;
}

// The server releases a named lock only when the holder's last statement has ended.
Result<Done> Control::take_over_control(Instant deadline) {
    if (auto ended = end_connections("ID = IS_USED_LOCK('clusterd.control')", deadline); !ended) return ended;
    auto const lock = session_.first_row("SELECT GET_LOCK('clusterd.control', 1) AS taken", deadline);
    if (!lock) return lock.failure();
    if (number_in(*lock, "taken") != 1) return Error{"clusterd's previous connection to the server has not ended yet"};
    return Done{};
}

Result<Done> Control::end_connections(std::string const& condition, Instant deadline, bool also_replicas) {
    auto const rows = session_.query(
        "SELECT ID FROM information_schema.PROCESSLIST WHERE ID <> CONNECTION_ID() AND USER <> 'system user' AND "
        "COMMAND <> 'Daemon' AND " +
            condition + (also_replicas ? "" : " AND COMMAND <> 'Binlog Dump'"),
        deadline);
    if (!rows) return rows.failure();
    for (Row const& row : *rows) {
        // The statement fails if the connection has ended in the meantime.
        auto killed = session_.run({fmt::format("KILL CONNECTION {}", number_in(row, "ID"))}, deadline);
        if (!session_.is_open()) return killed;
    }
    return Done{};
}

// SHOW MASTER STATUS is not used, because it needs a lock that a commit may hold while another commit waits for the replica.
Result<ServerStatus> Control::status(Instant deadline) {
    if (auto const connected = connect(deadline); !connected) return connected.failure();
    auto row = session_.first_row(
        "SELECT @@read_only AS read_only, @@global.server_id AS server_id, @@version AS version, @@event_scheduler AS events, "
        "@@sync_binlog = 1 AND @@innodb_flush_log_at_trx_commit IN (1, 3) AND @@global.binlog_format <> 'STATEMENT' AS durable, "
        "@@global.binlog_format AS format, @@gtid_binlog_state AS state, "
        "@@gtid_binlog_pos AS logged, @@gtid_slave_pos AS applied, @@binlog_commit_wait_count AS group_size",
        deadline);
    if (!row) return row.failure();
    auto const read_only = parse_read_only((*row)["read_only"]);
    if (!read_only) return read_only.failure();
    auto const server_id = parse_number((*row)["server_id"]);
    if (!server_id) return server_id.failure();
    ServerStatus status;
    status.read_only = *read_only;
    status.server_id = static_cast<std::uint32_t>(*server_id);
    status.version = (*row)["version"];
    status.runs_events = (*row)["events"] == "ON";
    status.durable = (*row)["durable"] == "1" && (!settings_.logs_rows || (*row)["format"] == "ROW");
    status.awaited_group_size = number_in(*row, "group_size");
    auto read = read_gtids(*row, "logged", status.logged);
    if (read) read = read_gtids(*row, "state", status.state);
    if (read) read = read_gtids(*row, "applied", status.applied);
    if (read) read = status.read_only ? read_replica_status(status, deadline) : read_primary_status(status, deadline);
    if (!read) return read.failure();
    return status;
}

Result<Done> Control::read_replica_status(ServerStatus& status, Instant deadline) {
    auto found = session_.first_row("SHOW SLAVE STATUS", deadline);
    if (!found) return found.failure();
    if (found->empty()) return Done{};
    Row& row = *found;
    auto complete =
        require_columns(row, {"Slave_IO_Running", "Slave_SQL_Running", "Last_IO_Errno", "Last_SQL_Errno", "Gtid_IO_Pos"});
    if (!complete) return complete;
    status.receiving = row["Slave_IO_Running"] != "No";
    status.connected = row["Slave_IO_Running"] == "Yes";
    status.applying = row["Slave_SQL_Running"] == "Yes";
    status.log_refused = number_in(row, "Last_IO_Errno") == ER_MASTER_FATAL_ERROR_READING_BINLOG;
    for (auto const& [name, value] : row) {
        bool const is_filter =
            name.starts_with("Replicate_") && (name.ends_with("_DB") || name.ends_with("_Table") || name.ends_with("_Ids"));
        if (is_filter && !value.empty()) status.filter = name;
    }
    if (number_in(row, "Skip_Counter") != 0) status.filter = "sql_slave_skip_counter";
    status.receive_error = row["Last_IO_Error"];
    bool const in_one_file = row["Master_Log_File"] == row["Relay_Master_Log_File"];
    std::uint64_t const end = number_in(row, in_one_file ? "Read_Master_Log_Pos" : "Relay_Log_Space");
    status.unapplied_bytes = end - std::min(end, number_in(row, in_one_file ? "Exec_Master_Log_Pos" : "Relay_Log_Pos"));
    // The server's own text may quote a statement, and with it a password or other private data.
    if (std::uint64_t const error = number_in(row, "Last_SQL_Errno"); error != 0 && !status.applying) {
        status.apply_error = fmt::format("error {}", error);
        status.has_conflict = std::ranges::count(conflict_errors, error) != 0;
    }
    return read_gtids(row, "Gtid_IO_Pos", status.received);
}

Result<Done> Control::read_primary_status(ServerStatus& status, Instant deadline) {
    auto rows = session_.query("SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_master%'", deadline);
    if (!rows) return rows.failure();
    Row values;
    for (Row& row : *rows) values[row["Variable_name"]] = row["Value"];
    auto complete = require_columns(
        values, {"Rpl_semi_sync_master_status", "Rpl_semi_sync_master_clients", "Rpl_semi_sync_master_wait_sessions"});
    if (!complete) return complete;
    status.waiting = values["Rpl_semi_sync_master_status"] == "ON";
    status.acknowledging_replicas = number_in(values, "Rpl_semi_sync_master_clients");
    status.has_waiting_commit = number_in(values, "Rpl_semi_sync_master_wait_sessions") != 0;
    return Done{};
}

// The server lists a directory that it did not create, such as lost+found, as a database with the prefix #mysql50#.
// The tables are listed only if there is no database that could have many.
Result<bool> Control::has_user_data(Instant deadline) {
    std::string const system = "'information_schema', 'performance_schema', 'mysql', 'sys'";
    std::vector<std::string> const places{
        "information_schema.SCHEMATA WHERE BINARY SCHEMA_NAME NOT IN (" + system +
            ", 'test') AND SCHEMA_NAME NOT LIKE '#mysql50#%'",
        fmt::format(
            "mysql.global_priv WHERE User NOT IN ('', 'root', 'mysql', 'mariadb.sys', 'debian-sys-maint', 'PUBLIC', {}, {})",
            literal(replication_account), literal(settings_.user)),
        "information_schema.TABLES WHERE TABLE_SCHEMA NOT IN (" + system + ")",
        std::string(
            "information_schema.TABLES WHERE TABLE_SCHEMA = 'mysql' AND ENGINE NOT IN ('Aria', 'CSV') AND TABLE_NAME NOT IN ") +
            "('gtid_slave_pos', 'innodb_index_stats', 'innodb_table_stats', 'transaction_registry')",
        "mysql.proc WHERE db <> 'sys' AND definer <> 'mariadb.sys@localhost'",
        "mysql.event"};
    for (std::string const& place : places) {
        auto const rows = session_.query("SET STATEMENT max_statement_time = 1 FOR SELECT 1 FROM " + place + " LIMIT 1", deadline);
        if (!rows) return rows.failure();
        if (!rows->empty()) return true;
    }
    return false;
}

Result<Done> Control::start_replication(Login const& primary, std::string const& tls_options, GtidList const& position,
                                        Instant deadline) {
    return session_.run(
        {"SET GLOBAL rpl_semi_sync_master_enabled = OFF, GLOBAL rpl_semi_sync_slave_enabled = ON, GLOBAL gtid_strict_mode = OFF",
         "SET GLOBAL gtid_slave_pos = " + literal(format_gtids(position)),
         fmt::format("CHANGE MASTER TO MASTER_HOST = {}, MASTER_PORT = {}, MASTER_USER = {}, MASTER_PASSWORD = {}, "
                     "MASTER_USE_GTID = slave_pos, MASTER_CONNECT_RETRY = 1, MASTER_HEARTBEAT_PERIOD = 1, {}",
                     literal(primary.address), primary.port, literal(primary.user), literal(primary.password), tls_options),
         "START SLAVE"},
        deadline);
}

// An administrator or a backup program may have paused the applying thread. It must run before the receiving thread stops.
Result<Done> Control::stop_receiving(ServerStatus const& status, Instant deadline) {
    if (!status.receiving) return Done{};
    if (!status.applying && status.apply_error.empty())
        if (auto started = session_.run({"START SLAVE SQL_THREAD"}, deadline); !started) return started;
    return session_.run({"STOP SLAVE IO_THREAD"}, deadline);
}

Result<Done> Control::end_readers(Instant deadline) {
    return end_connections("USER <> " + literal(replication_account), deadline);
}

Result<Done> Control::reset_replication(Instant deadline) {
    return session_.run({"STOP SLAVE", "RESET SLAVE ALL"}, deadline);
}

Result<Done> Control::forget_histories(bool keeps_log, Instant deadline) {
    return session_.run({keeps_log ? "DO 0" : "RESET MASTER", "SET GLOBAL gtid_slave_pos = ''"}, deadline);
}

// An empty log first gets an event under an id that is never used again. Its absence reveals a reset, however much was written
// since. If the log was reset on a replica, the numbers must continue after those that the replica has applied.
Result<Done> Control::begin_history(Instant deadline) {
    auto const found = status(deadline);
    if (!found) return found.failure();
    std::vector<std::string> statements{"SET GLOBAL rpl_semi_sync_master_enabled = OFF, GLOBAL gtid_strict_mode = ON"};
    if (found->state.empty()) {
        for (Gtid const& last : later_of(found->applied, {Gtid{}}))
            statements.insert(statements.end(), {fmt::format("SET SESSION server_id = {}, gtid_domain_id = {}",
                                                             settings_.draw_server_id(), last.domain),
                                                 fmt::format("SET SESSION gtid_seq_no = {}", last.sequence + 1), logged_no_op});
        statements.emplace_back("SET SESSION server_id = @@global.server_id, gtid_domain_id = 0");
    }
    statements.emplace_back(logged_no_op);
    return session_.run(statements, deadline);
}

// The account exists for both addresses, because it is replicated. The local one keeps the server manageable if root gets a
// password. Only the password's hash gets into the binary log.
Result<Done> Control::create_replication_account(Instant deadline) {
    auto const password = settings_.password();
    if (!password) return password.failure();
    auto hashed = session_.first_row("SELECT CONCAT('*', UPPER(SHA1(UNHEX(SHA1(" + literal(*password) + "))))) AS hash", deadline);
    if (!hashed) return hashed.failure();
    std::string const hash = literal((*hashed)["hash"]);
    std::string const user = literal(replication_account);
    for (std::string const& address :
         {settings_.replication.own_address, settings_.replication.peer_address, std::string("localhost")}) {
        auto const existing =
            session_.query(fmt::format("SELECT 1 FROM mysql.user WHERE User = {} AND Host = {} AND "
                                       "authentication_string = {} AND Repl_slave_priv = 'Y' AND Lock_tables_priv = 'Y'",
                                       user, literal(address), hash),
                           deadline);
        if (!existing) return existing.failure();
        if (!existing->empty()) continue;
        char const* const rights =
            address == "localhost"
                ? "ALL"
                : "REPLICATION SLAVE, SLAVE MONITOR, BINLOG MONITOR, RELOAD, SELECT, SHOW VIEW, PROCESS, EXECUTE, TRIGGER, EVENT, "
                  "LOCK TABLES";
        auto granted = session_.run({fmt::format("GRANT {} ON *.* TO {}@{} IDENTIFIED BY PASSWORD {}{}", rights, user,
                                                 literal(address), hash, address == "localhost" ? " WITH GRANT OPTION" : "")},
                                    deadline);
        if (!granted) return granted;
    }
    return Done{};
}

// While commits wait, so would a logged statement and the log's lock.
Result<Done> Control::repair_for_replica(bool commits_wait, Instant deadline) {
    Result<Done> done = commits_wait ? session_.run({"SET sql_log_bin = 0"}, deadline) : Done{};
    if (done) done = create_replication_account(deadline);
    if (commits_wait && !session_.run({"SET sql_log_bin = 1"}, deadline)) session_.close();
    if (commits_wait || !done) return done;
    auto logs = session_.query("SHOW BINARY LOGS", deadline);
    if (!logs) return logs.failure();
    auto const has_file = [this](Row& log) {
        std::error_code unreadable;
        return std::filesystem::exists(settings_.data + "/" + log["Log_name"], unreadable) || unreadable;
    };
    if (!logs->empty() && !has_file(logs->back())) return session_.run({"FLUSH LOCAL BINARY LOGS"}, deadline);
    // This deletes no file. While the index names a missing one, the replica retries instead of learning that it needs a rebuild.
    auto const first = std::ranges::find_if(*logs, has_file);
    if (first == logs->begin() || first == logs->end()) return Done{};
    return session_.run({"PURGE BINARY LOGS TO " + literal((*first)["Log_name"])}, deadline);
}

// The setting is in effect when the statement returns, even if no replica is connected. A server that has fallen back to
// asynchronous replication keeps the setting but does not wait, so the status is checked.
Result<Done> Control::set_waiting(bool waiting, Instant deadline) {
    if (auto connected = connect(deadline); !connected) return connected;
    auto set = session_.run({"SET GLOBAL rpl_semi_sync_master_timeout = 18446744073709551615, "
                             "GLOBAL rpl_semi_sync_master_wait_no_slave = ON, GLOBAL rpl_semi_sync_master_wait_point = AFTER_SYNC",
                             fmt::format("SET GLOBAL rpl_semi_sync_master_enabled = {}", waiting ? "ON" : "OFF")},
                            deadline);
    ServerStatus status;
    if (set) set = read_primary_status(status, deadline);
    if (set && status.waiting != waiting) return Error{"the server did not change Rpl_semi_sync_master_status"};
    return set;
}

Result<Done> Control::allow_writes(bool run_events, Instant deadline) {
    auto allowed = session_.run({"SET GLOBAL read_only = OFF"}, deadline);
    // Clients can be served even if the scheduler refuses to start, as it does between a major upgrade and mariadb-upgrade.
    if (allowed && run_events) (void)session_.run({"SET GLOBAL event_scheduler = ON"}, deadline);
    return allowed;
}

// KILL QUERY ends the wait, and the commit reports success. A waiting commit is already in the binary log, so the position
// that is read afterwards includes it. The query id makes sure that no later commit of the same connection is released.
Result<Done> Control::release_commit(LogPosition const& received, Instant deadline) {
    auto const waiter = session_.first_row(
        "SELECT QUERY_ID FROM information_schema.PROCESSLIST WHERE STATE LIKE 'Waiting for semi-sync ACK%'", deadline);
    if (!waiter) return waiter.failure();
    auto const now = status(deadline);
    if (!now) return now.failure();
    if (waiter->empty() || !received.reaches(log_position(now->logged))) return Done{};
    return session_.run({fmt::format("KILL QUERY ID {}", number_in(*waiter, "QUERY_ID"))}, deadline);
}

// Killing a connection whose commit waits for the replica makes the other commits of its group report success at once.
// So connections are ended only if no commit is waiting, and only those that have been in the way for a while.
Result<bool> Control::forbid_writes(Instant deadline) {
    (void)session_.run({"SET GLOBAL event_scheduler = OFF"}, deadline);
    auto const prepared = end_connections("USER = " + literal(replication_account), deadline);
    if (!prepared) return prepared.failure();
    for (int attempt = 1;; ++attempt) {
        auto const set = session_.run({"SET STATEMENT lock_wait_timeout = 1 FOR SET GLOBAL read_only = ON"}, deadline);
        if (set) return true;
        if (!session_.lock_timed_out()) return set.failure();
        ServerStatus status;
        if (auto const read = read_primary_status(status, deadline); !read) return read.failure();
        if (status.waiting && attempt >= most_read_only_attempts) return false;
        if (status.has_waiting_commit) continue;
        auto const ended = end_connections(status.waiting ? "TIME_MS > 1500 AND STATE NOT LIKE 'Commit%'" : "TRUE", deadline);
        if (!ended) return ended.failure();
    }
}

Result<Done> Control::end_history(Instant deadline) {
    auto set =
        session_.run({fmt::format("SET GLOBAL server_id = {0}, SESSION server_id = {0}", settings_.draw_server_id())}, deadline);
    if (set) set = end_connections("TRUE", deadline);
    // The group's address is gone, and with it the other end of most of these connections.
    return set ? end_connections("COMMAND = 'Binlog Dump' AND USER <> " + literal(replication_account), deadline, true) : set;
}

}  // namespace clusterd::mariadb
