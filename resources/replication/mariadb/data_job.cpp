#include "resources/replication/mariadb/data_job.hpp"

#include "resources/replication/mariadb/gtid.hpp"

#include <fmt/format.h>

#include <csignal>
#include <sstream>
#include <thread>

namespace clusterd::mariadb {
namespace {

constexpr Duration job_statement_timeout = std::chrono::seconds(30);
constexpr Duration table_search_timeout = std::chrono::minutes(5);
constexpr Duration primary_silence_limit = std::chrono::seconds(10);
constexpr Duration job_poll_interval = std::chrono::milliseconds(50);
constexpr Duration lock_renewal_interval = std::chrono::milliseconds(500);
constexpr char const* largest_packet = "--max-allowed-packet=1G";

// The line of a tool's output that most probably names the cause of its failure.
std::string telling_line(std::string const& output) {
    constexpr std::size_t longest_line = 300;
    std::istringstream lines(output);
    std::string last;
    for (std::string line; std::getline(lines, line);) {
        if (!line.empty()) last = line.substr(0, longest_line);
        if (line.find("ERROR") != std::string::npos) break;
    }
    return last;
}

// A restart empties a MEMORY table, and the server logs that as a write of its own. Such a replica would be rebuilt endlessly.
Result<Done> refuse_memory_tables(Session& primary) {
    auto table = primary.first_row(
        "SELECT CONCAT(TABLE_SCHEMA, '.', TABLE_NAME) AS name FROM information_schema.TABLES "
        "WHERE TABLE_SCHEMA <> 'information_schema' AND ENGINE = 'MEMORY' LIMIT 1",
        boot_now() + table_search_timeout);
    if (!table) return table.failure();
    if (table->empty()) return Done{};
    return Error{"the table " + (*table)["name"] + " uses the engine MEMORY, which a replica cannot keep; convert it to InnoDB"};
}

}  // namespace

DataJob::DataJob(Kind kind, Settings settings, DriverContext const& context)
    : kind_(kind),
      settings_(std::move(settings)),
      directory_(settings_.data, settings_.user),
      guard_(context.guard),
      server_(settings_.resource, context),
      tools_(context.guard, context.events),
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
    std::uint64_t const mebibytes = (directory_.dump_size() + (1U << 20) - 1) >> 20;
    switch (step_.load()) {
        case Step::cleaning:
            return "preparing the data directory";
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

Result<Done> DataJob::run() {
    if (auto recovered = directory_.recover(); !recovered) return recovered;
    if (kind_ == Kind::prepare && directory_.is_initialized()) return Done{};
    auto built = build();
    if (built) {
        step_ = Step::replacing;
        return directory_.commit_staging();
    }
    if (auto const left = guard_.kill_all(settings_.resource); left && *left == 0) (void)directory_.recover();
    return built;
}

Result<Done> DataJob::build() {
    if (auto begun = directory_.begin_staging(); !begun) return begun;
    if (kind_ == Kind::prepare) return install();
    if (auto dumped = dump_primary(); !dumped) return dumped;
    if (auto installed = install(); !installed) return installed;
    return load_dump();
}

// A snapshot does not cover schema changes, so a second connection blocks them on the primary. The primary ends that connection
// when this node falls silent. The same connection detects a lost primary, for which mariadb-dump would wait for hours.
Result<Done> DataJob::dump_primary() {
    step_ = Step::dumping;
    auto const login = settings_.peer_login();
    if (!login) return login.failure();
    auto const program = find_program("mariadb-dump");
    if (!program) return program.failure();
    std::string const failure = "cannot copy the data from " + settings_.replication.peer + ": ";
    Session lock(cancelled_);
    auto locked = lock.open(*login);
    if (locked)
        locked = lock.run({"SET wait_timeout = 10, lock_wait_timeout = 20", "BACKUP STAGE START", "BACKUP STAGE BLOCK_DDL"},
                          boot_now() + job_statement_timeout);
    if (!locked && lock.lock_timed_out()) {
        bool const strict = settings_.replication.mode == ReplicationMode::strict;
        return Error{failure + "a schema change or a backup is in progress there" +
                     (strict ? "; if the schema change waits for this replica, set replication=\"sync\" for the rebuild" : "")};
    }
    if (locked) locked = refuse_memory_tables(lock);
    if (!locked) return Error{failure + locked.error()};
    auto dump = std::async(std::launch::async, [&] {
        return run_tool("mariadb-dump",
                        {*program, "--no-defaults", "--protocol=tcp", "--host=" + login->address, "--user=" + login->user,
                         "--port=" + std::to_string(login->port), "--all-databases", "--single-transaction", "--master-data=1",
                         "--gtid", "--routines", "--events", "--hex-blob", "--dump-history", "--default-character-set=utf8mb4",
                         "--ignore-table=mysql.help_topic", largest_packet, "--result-file=" + directory_.dump_path()},
                        {{"MYSQL_PWD=" + login->password}, settings_.user, "/"});
    });
    for (bool finished = false; !finished;) {
        finished = dump.wait_for(lock_renewal_interval) == std::future_status::ready;
        auto const source = lock.first_row("SELECT @@read_only + 0 AS read_only", boot_now() + primary_silence_limit);
        if (source && number_in(*source, "read_only") == 0) continue;
        tools_.cancel();
        return Error{failure + (source ? "its server is no longer the primary" : source.error())};
    }
    return dump.get();
}

Result<Done> DataJob::install() {
    step_ = Step::installing;
    auto argv = settings_.command("mariadb-install-db");
    if (!argv) return argv.failure();
    argv->insert(argv->end(), {"--datadir=" + directory_.staging_path(), "--auth-root-authentication-method=socket",
                               "--auth-root-socket-user=" + settings_.user, "--skip-test-db", "--cross-bootstrap", "--skip-log-bin",
                               "--skip-log-error", "--tmpdir=."});
    // Any server that starts removes the temporary tables of other servers from /tmp, so the installation does not use /tmp.
    return run_tool("mariadb-install-db", *argv, {{}, settings_.user, directory_.staging_path()});
}

Result<Done> DataJob::load_dump() {
    step_ = Step::loading;
    auto const client = find_program("mariadb");
    if (!client) return client.failure();
    Session session(cancelled_);
    if (auto started = start_temporary_server(session); !started) return started;
    session.close();
    // The server's user can change the dump, so the client has only that user's rights.
    auto loaded = run_tool("the client that loads the dump",
                           {"/bin/sh", "-c", R"(exec "$@" < "$0")", directory_.dump_path(), *client, "--no-defaults",
                            "--binary-mode", "--local-infile=0", "--user=" + settings_.user, "--socket=" + temporary_socket(),
                            largest_packet, "--skip-print-query-on-error", "--init-command=SET sql_log_bin = 0"},
                           {{}, settings_.user, "/"});
    if (!loaded) return loaded;
    if (auto opened = session.open({.socket = temporary_socket()}); !opened) return opened;
    Instant const deadline = boot_now() + job_statement_timeout;
    auto copied = session.first_row("SELECT @@gtid_slave_pos AS position", deadline);
    if (!copied) return copied.failure();
    std::string const position = (*copied)["position"];
    if (position.empty()) return Error{"the dump from " + settings_.replication.peer + " has no GTID position"};
    if (auto set = session.run({"RESET MASTER", "SET GLOBAL gtid_binlog_state = " + literal(position)}, deadline); !set) return set;
    session.close();
    for (int signal = SIGTERM; !server_.end(signal, boot_now() + lock_renewal_interval); signal = 0)
        if (cancelled_) return Error{"the rebuild was cancelled"};
    auto const ended = server_.status();
    if (!ended) return ended.failure();
    if (ended->end != exit_in_words(0)) return Error{"the temporary server did not shut down cleanly"};
    return Done{};
}

Result<Done> DataJob::start_temporary_server(Session& session) {
    auto argv = settings_.server_command(directory_.staging_path());
    if (!argv) return argv.failure();
    argv->insert(argv->end(), {"--skip-networking", "--socket=" + temporary_socket(), "--log-error=" + temporary_log(),
                               "--innodb-flush-log-at-trx-commit=0", "--general-log=OFF", "--slow-query-log=OFF", largest_packet});
    if (auto started = server_.start(*argv, settings_.user); !started) return started;
    while (!session.open({.socket = temporary_socket()})) {
        auto const status = server_.status();
        if (!status) return status.failure();
        if (status->pid == 0) return Error{"the temporary server did not start: " + directory_.first_error(temporary_log(), 0)};
        if (cancelled_) return Error{"the rebuild was cancelled"};
        std::this_thread::sleep_for(job_poll_interval);
    }
    return Done{};
}

Result<Done> DataJob::run_tool(std::string const& name, std::vector<std::string> argv, CommandSettings const& how) {
    OneShotResult const result = tools_.run(settings_.resource, "copy", std::move(argv), how, forever);
    if (result.succeeded()) return Done{};
    if (result.end == OneShotResult::End::not_run) return Error{"cannot run " + name + ": " + result.error};
    if (result.end != OneShotResult::End::exited) return Error{name + " was cancelled"};
    std::string const cause = telling_line(result.output);
    return Error{name + " " + exit_in_words(result.wait_status) + (cause.empty() ? "" : ": " + cause)};
}

}  // namespace clusterd::mariadb
