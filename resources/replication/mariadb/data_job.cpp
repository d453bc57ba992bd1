#include "resources/replication/mariadb/data_job.hpp"

#include "clusterd/platform/net/connection.hpp"
#include "resources/replication/mariadb/both_servers.hpp"
#include "resources/replication/mariadb/file_access.hpp"
#include "resources/replication/mariadb/fragile_tables.hpp"
#include "resources/replication/mariadb/preconditions.hpp"
#include "resources/replication/mariadb/provenance.hpp"

#include <fmt/format.h>

#include <poll.h>
#include <algorithm>
#include <csignal>
#include <thread>

namespace clusterd::mariadb {
namespace {

constexpr Duration job_statement_timeout = std::chrono::seconds(30);
constexpr Duration table_search_timeout = std::chrono::minutes(5);
constexpr Duration primary_silence_limit = std::chrono::seconds(10);
constexpr Duration job_poll_interval = std::chrono::milliseconds(50);
constexpr Duration lock_renewal_interval = std::chrono::milliseconds(500);
constexpr char const* largest_packet = "--max-allowed-packet=1G";

// A new replica catches up before it gets the rows of the MEMORY tables. A logged statement could read them in the meantime.
Result<Done> refuse_memory_tables(Session& primary) {
    auto table = primary.first_row(
        "SELECT CONCAT(TABLE_SCHEMA, '.', TABLE_NAME) AS name FROM information_schema.TABLES "
        "WHERE TABLE_SCHEMA <> 'information_schema' AND ENGINE = 'MEMORY' LIMIT 1",
        boot_now() + table_search_timeout);
    if (!table) return table.failure();
    if (table->empty()) return Done{};
    return Error{"the table " + (*table)["name"] +
                 " uses the engine MEMORY; set binlog-format=\"row\", or convert the table to InnoDB"};
}

Result<std::string> gtids_at(Session& primary, Result<BinlogPlace> const& place) {
    if (!place) return place.failure();
    auto row = primary.first_row(fmt::format("SELECT BINLOG_GTID_POS({}, {}) AS position", literal(place->file), place->offset),
                                 boot_now() + table_search_timeout);
    if (!row) return row.failure();
    return (*row)["position"];
}

// Unlike the end of the binary log, this excludes the commits that wait for the replica.
Result<std::string> committed_gtids(Session& primary) {
    auto rows = primary.query("SHOW STATUS LIKE 'Binlog_snapshot_%'", boot_now() + job_statement_timeout);
    if (!rows) return rows.failure();
    Row values;
    for (Row& row : *rows) values[row["Variable_name"]] = row["Value"];
    return gtids_at(primary, parse_binlog_info(values["Binlog_snapshot_file"] + "\t" + values["Binlog_snapshot_position"]));
}

// Returns false if the program has ended.
bool feed_program(int input, std::string_view bytes, std::future<Result<Done>> const& program) {
    while (!bytes.empty()) {
        if (has_finished(program)) return false;
        wait_for(input, POLLOUT, boot_now() + job_poll_interval);
        if (ssize_t const count = write(input, bytes.data(), bytes.size()); count > 0)
            bytes.remove_prefix(static_cast<std::size_t>(count));
    }
    return true;
}

}  // namespace

DataJob::DataJob(Kind kind, Settings settings, DriverContext const& context)
    : kind_(kind),
      settings_(std::move(settings)),
      directory_(settings_.data, settings_.user),
      guard_(context.guard),
      server_(settings_.resource, context),
      view_(context.copy_view),
      tools_(settings_, context),
      outcome_(std::async(std::launch::async, [this] { return run(); })) {}

DataJob::~DataJob() {
    cancelled_ = true;
    tools_.cancel();
    outcome_.wait();
}

std::optional<Result<Done>> DataJob::outcome() const {
    if (outcome_.wait_for(Duration{0}) != std::future_status::ready) return std::nullopt;
    return outcome_.get();
}

std::string DataJob::progress() const {
    std::uint64_t const mebibytes = (received_bytes_ + directory_.dump_size() + (1U << 20) - 1) >> 20;
    switch (step_.load()) {
        case Step::cleaning:
            return "preparing the data directory";
        case Step::recovering:
            return "making the copied files consistent";
        case Step::receiving:
        case Step::dumping:
            return fmt::format("copying the data from {}: {} MiB so far", settings_.replication.peer, mebibytes);
        case Step::installing:
            return "creating the system tables";
        case Step::loading:
            return fmt::format("loading the dump of {} MiB from {}", mebibytes, settings_.replication.peer);
        case Step::replacing:
            break;
    }
    return "moving the new data into place";
}

std::map<std::string, std::string> DataJob::attributes() const {
    if (step_ != Step::receiving) return {};
    return {{is_strict() ? unlocked_request_attribute : backup_request_attribute, keys_.public_text()}};
}

Result<Done> DataJob::run() {
    if (auto recovered = directory_.recover(); !recovered) return recovered;
    if (kind_ == Kind::prepare && directory_.is_initialized()) return Done{};
    auto built = build();
    if (built) built = replace_data();
    if (built) return built;
    if (auto const left = guard_.kill_all(settings_.resource); left && *left == 0) (void)directory_.recover();
    return built;
}

Result<Done> DataJob::build() {
    if (auto begun = directory_.begin_staging(); !begun) return begun;
    if (kind_ == Kind::prepare) return install();
    auto const copied = copy_primary();
    table_locks_.close();
    if (!copied) return Error{"cannot copy the data from " + settings_.replication.peer + ": " + copied.error()};
    if (asked_for_backup_) return recover_backup();
    auto installed = install();
    return installed ? load_dump() : installed;
}

// The job may have taken hours, in which somebody could restore a backup or start a server on the old data.
Result<Done> DataJob::replace_data() {
    step_ = Step::replacing;
    bool const in_use = server_on_data(settings_) != 0;
    auto const old = Provenance(settings_.data, settings_.user, settings_.serial_file).examine(in_use);
    if (!old) return old.failure();
    if (in_use || old->origin == Origin::foreign || old->id != 0 || !(directory_.is_initialized() || directory_.is_empty()))
        return Error{"something other than clusterd has changed " + settings_.data + ", so the data was not replaced"};
    auto const ready =
        Provenance(directory_.staging_path(), settings_.user, settings_.serial_file).seal({}, Provenance::Moment::staging);
    return ready ? directory_.commit_staging() : ready;
}

Result<Done> DataJob::copy_primary() {
    auto const login = settings_.peer_login();
    if (!login) return login.failure();
    Session primary(cancelled_);
    auto ready = primary.open(*login);
    if (ready && !settings_.logs_rows) ready = refuse_memory_tables(primary);
    if (!ready) return ready;
    auto const offer = find_backup_offer(primary);
    if (!offer) return offer.failure();
    return offer->empty() ? dump_primary(primary, *login) : fetch_backup(primary, *offer);
}

// Returns the sender's key, or an empty string if only a dump is possible.
Result<std::string> DataJob::find_backup_offer(Session& primary) {
    if (kind_ == Kind::reload || !find_program(backup_program)) return std::string();
    auto const program = tools_.output_of({backup_program, {"--no-defaults", "--version"}});
    auto server = primary.first_row("SELECT @@version AS version", boot_now() + job_statement_timeout);
    if (!server) return server.failure();
    auto const own = parse_series(program ? *program : "");
    auto const other = parse_series((*server)["version"]);
    if (!own || !other || *own != *other) return std::string();
    std::optional<CopyState> peer = view_().peer;
    if (!peer) return Error{"that node has left the cluster"};
    return peer->attributes[backup_offer_attribute];
}

// Blocks schema changes, and writes to the tables that no snapshot covers. The primary ends the connections, and with them the
// locks, when this node falls silent.
Result<Done> DataJob::keep_primary_still(Session& primary) {
    auto locked = lock_fragile_tables(primary.login());
    if (locked)
        locked = primary.run({"SET wait_timeout = 10, lock_wait_timeout = 8", "BACKUP STAGE START", "BACKUP STAGE BLOCK_DDL"},
                             boot_now() + job_statement_timeout);
    if (locked || !(primary.lock_timed_out() || table_locks_.lock_timed_out())) return locked;
    return Error{std::string("a schema change, a write outside InnoDB or a backup is in progress there") +
                 (is_strict() ? "; if it waits for this replica, set replication=\"sync\" for the rebuild" : "")};
}

// The scheduler writes to mysql.event before it runs an event.
Result<Done> DataJob::lock_fragile_tables(Login const& login) {
    constexpr int patience_seconds = 8;
    auto done = table_locks_.open(login);
    if (done) done = table_locks_.run({"SET wait_timeout = 10"}, boot_now() + job_statement_timeout);
    auto const fragile = done ? list_fragile_tables(table_locks_, boot_now() + table_search_timeout) : done.failure();
    if (!fragile) return fragile.failure();
    std::vector<Part> tables;
    for (auto const& [table, fragility] : *fragile)
        if (fragility == Fragility::table && table != Part{"mysql", "event"}) tables.push_back(table);
    done = lock_for_reading(table_locks_, tables, patience_seconds);
    // The account lacks LOCK TABLES if an earlier version promoted that server.
    bool const has_only_accounts = std::ranges::all_of(tables, [](Part const& table) { return table.database == "mysql"; });
    return has_only_accounts && table_locks_.is_open() && !table_locks_.lock_timed_out() ? Done{} : done;
}

// A demotion ends the connection, so a transfer that passes has read one primary from start to end.
Result<Done> DataJob::watch_primary(Session& primary, std::future<Result<Done>> transfer) {
    for (bool finished = false; !finished;) {
        finished = has_finished(transfer, lock_renewal_interval);
        auto const held = table_locks_.is_open() ? table_locks_.run({"DO 0"}, boot_now() + primary_silence_limit) : Done{};
        auto source =
            held ? primary.first_row("SELECT @@read_only AS read_only", boot_now() + primary_silence_limit) : held.failure();
        auto const read_only = source ? parse_read_only((*source)["read_only"]) : source.failure();
        if (read_only && !*read_only) continue;
        cancelled_ = true;
        tools_.cancel();
        transfer.wait();
        asked_for_backup_ = false;  // A dump would have failed too.
        return Error{read_only ? "its server is no longer the primary" : read_only.error()};
    }
    return transfer.get();
}

// In strict mode, mariadb-backup would wait forever for the commits that wait for this replica. But no commit can finish there,
// so the backup needs no lock on commits. recover_backup() rolls the waiting ones back, and replication delivers them later.
Result<Done> DataJob::fetch_backup(Session& primary, std::string const& sender_key) {
    Result<std::string> before = std::string();
    if (is_strict()) {
        if (auto locked = keep_primary_still(primary); !locked) return locked;
        before = committed_gtids(primary);
        if (!before) return before.failure();
    }
    asked_for_backup_ = true;
    auto received = watch_primary(primary, std::async(std::launch::async, [&] { return receive_backup(sender_key); }));
    if (!received) return received;
    auto const position = is_strict() ? committed_gtids(primary) : gtids_at(primary, directory_.backup_position());
    if (!position) return position.failure();
    if (is_strict() && *position != *before) return Error{"a commit there did not wait for this replica"};
    position_ = *position;
    return Done{};
}

Result<Done> DataJob::receive_backup(std::string const& sender_key) {
    BackupChannel channel({settings_.replication.own_address, settings_.replication.peer_address, settings_.port},
                          [this] { return cancelled_.load(); });
    auto input = tools_.open_pipe();
    if (!input) return input.failure();
    if (auto listening = channel.listen(); !listening) return listening;
    step_ = Step::receiving;
    if (auto accepted = channel.accept(keys_, sender_key); !accepted) return accepted;
    auto unpacking =
        tools_.start({.program = "mbstream", .arguments = {"-x", "-C", directory_.staging_path()}, .input = tools_.pipe_path()});
    auto frame = channel.receive();
    for (; frame && !frame->last; frame = channel.receive()) {
        received_bytes_ += frame->bytes.size();
        if (feed_program(input->get(), frame->bytes, unpacking)) continue;
        auto const ended = unpacking.get();
        return Error{ended ? "mbstream ended early" : ended.error()};
    }
    if (!frame || !frame->bytes.empty()) {
        tools_.cancel();
        return Error{frame ? frame->bytes : frame.error()};
    }
    input->reset();
    return unpacking.get();
}

Result<Done> DataJob::recover_backup() {
    step_ = Step::recovering;
    std::string const staging = directory_.staging_path();
    auto done = directory_.remove_staged_links();
    if (done)
        done =
            tools_.run({backup_program, {"--defaults-file=" + staging + "/backup-my.cnf", "--prepare", "--target-dir=" + staging}});
    if (done && is_strict()) {
        // This server always exits with an error. The next one refuses to start if a transaction is still undecided.
        done = launch_temporary_server({"--tc-heuristic-recover=ROLLBACK", "--log-error=clusterd-rollback.err"});
        if (auto const ended = await_temporary_server(0); !ended) return ended.failure();
    }
    Session session(cancelled_);
    if (done) done = start_temporary_server(session);
    return done ? store_position(session) : done;
}

Result<Done> DataJob::dump_primary(Session& primary, Login const& login) {
    step_ = Step::dumping;
    if (auto locked = keep_primary_still(primary); !locked) return locked;
    return watch_primary(primary, std::async(std::launch::async, [&] { return write_dump(login); }));
}

// The triggers must not see the rows. The server's own tables come last, because another series cannot use them for new objects.
Result<Done> DataJob::write_dump(Login login) {
    auto const dump = [&](std::vector<std::string> const& selection) {
        ToolCall call{.program = "mariadb-dump",
                      .arguments = {"--no-defaults", "--protocol=tcp", "--skip-ssl-verify-server-cert", "--host=" + login.address,
                                    "--user=" + login.user, "--port=" + std::to_string(login.port), "--single-transaction",
                                    "--hex-blob", "--default-character-set=utf8mb4", largest_packet},
                      .password = login.password,
                      .output = directory_.dump_path()};
        call.arguments.insert(call.arguments.end(), selection.begin(), selection.end());
        return tools_.run(call);
    };
    login.is_patient = true;
    Session snapshot(cancelled_);
    auto done = snapshot.open(login);
    if (done)
        done =
            snapshot.run({"SET idle_transaction_timeout = 0, idle_readonly_transaction_timeout = 0",
                          "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ", "START TRANSACTION WITH CONSISTENT SNAPSHOT"},
                         boot_now() + job_statement_timeout);
    auto const position = done ? committed_gtids(snapshot) : done.failure();
    if (!position) return position.failure();
    position_ = *position;
    done = dump({"--all-databases", "--ignore-database=mysql", "--no-data", "--skip-triggers", "--routines", "--events"});
    if (!done) return done;
    auto const file = as_user(settings_.user, [path = directory_.dump_path()] {
        UniqueFd opened(open(path.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
        if (!opened) throw_errno(path);
        return opened;
    });
    done = file ? rows_.write(snapshot, file->get()) : file.failure();
    snapshot.close();
    if (done) done = dump({"--all-databases", "--ignore-database=mysql", "--no-data", "--no-create-info", "--no-create-db"});
    return done ? dump({"--events", "--ignore-table=mysql.help_topic", "--databases", "mysql"}) : done;
}

// Any server that starts removes the temporary tables of other servers from /tmp, so the installation does not use /tmp.
Result<Done> DataJob::install() {
    step_ = Step::installing;
    ToolCall call{.program = "mariadb-install-db",
                  .arguments = {"--datadir=" + directory_.staging_path(), "--auth-root-authentication-method=socket",
                                "--auth-root-socket-user=" + settings_.user, "--skip-test-db", "--cross-bootstrap",
                                "--skip-log-bin", "--skip-log-error", "--tmpdir=."},
                  .directory = directory_.staging_path()};
    if (!settings_.config.empty()) call.arguments.insert(call.arguments.begin(), "--defaults-file=" + settings_.config);
    return tools_.run(call);
}

Result<Done> DataJob::load_dump() {
    step_ = Step::loading;
    Session session(cancelled_);
    if (auto started = start_temporary_server(session); !started) return started;
    session.close();
    auto loaded = tools_.run({.program = "mariadb",
                              .arguments = {"--no-defaults", "--binary-mode", "--comments", "--local-infile=0",
                                            "--user=" + settings_.user, "--socket=" + temporary_socket(), largest_packet,
                                            "--skip-print-query-on-error", "--init-command=SET sql_log_bin = 0"},
                              .input = directory_.dump_path()});
    if (!loaded) return Error{"cannot load the dump: " + loaded.error()};
    Login login = temporary_login();
    login.is_patient = true;
    auto done = session.open(login);
    if (done) done = rows_.verify(session);
    return done ? store_position(session) : done;
}

// It also shuts the temporary server down.
Result<Done> DataJob::store_position(Session& session) {
    if (position_.empty()) return Error{"the data from " + settings_.replication.peer + " has no GTID position"};
    std::string const position = literal(position_);
    auto stored =
        session.run({"RESET MASTER", "SET GLOBAL gtid_slave_pos = " + position, "SET GLOBAL gtid_binlog_state = " + position},
                    boot_now() + job_statement_timeout);
    if (!stored) return stored;
    session.close();
    auto const end = await_temporary_server(SIGTERM);
    if (!end) return end.failure();
    if (*end != exit_in_words(0)) return Error{"the temporary server did not shut down cleanly"};
    return Done{};
}

Login DataJob::temporary_login() const {
    Login login = settings_.local_login();
    login.socket = temporary_socket();
    return login;
}

Result<Done> DataJob::launch_temporary_server(std::vector<std::string> const& options) {
    auto argv = settings_.server_command(directory_.staging_path());
    if (!argv) return argv.failure();
    argv->insert(argv->end(), {"--skip-networking", "--socket=" + temporary_socket(), "--general-log=OFF", "--slow-query-log=OFF"});
    argv->insert(argv->end(), options.begin(), options.end());
    return server_.start({*argv, settings_.user});
}

Result<Done> DataJob::start_temporary_server(Session& session) {
    auto started =
        launch_temporary_server({"--log-error=" + temporary_log(), "--innodb-flush-log-at-trx-commit=0", largest_packet});
    if (!started) return started;
    while (!session.open(temporary_login())) {
        if (session.access_denied()) return Error{"root@localhost must be able to log in with the plugin unix_socket"};
        auto const status = server_.status();
        if (!status) return status.failure();
        if (status->pid == 0) return Error{"the temporary server did not start: " + directory_.first_error(temporary_log(), 0)};
        if (cancelled_) return Error{"the rebuild was cancelled"};
        std::this_thread::sleep_for(job_poll_interval);
    }
    return Done{};
}

// Returns how the server ended.
Result<std::string> DataJob::await_temporary_server(int signal) {
    for (; !server_.end(signal, boot_now() + lock_renewal_interval); signal = 0)
        if (cancelled_) return Error{"the rebuild was cancelled"};
    auto const ended = server_.status();
    if (!ended) return ended.failure();
    return ended->end;
}

}  // namespace clusterd::mariadb
