#include "resources/replication/postgres/local_server.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/postgres/launch.hpp"

#include <fmt/format.h>

namespace clusterd::postgres {
namespace {

constexpr char const* replica_query = R"(
    SELECT current_setting('primary_conninfo') <> '',
           EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming'),
           pg_last_wal_replay_lsn(),
           EXISTS (SELECT FROM pg_stat_get_activity(NULL) WHERE backend_type = 'startup'
                   AND wait_event IN ('RecoveryRetrieveRetryInterval', 'RecoveryWalStream')),
           pg_is_wal_replay_paused())";

// Any replication client can choose its name. The peer's replica is the one that holds the slot and logged in with clusterd's role.
constexpr std::string_view primary_query = R"(
    WITH named AS (SELECT r.pid, r.state, r.flush_lsn, r.client_addr,
                          r.usename = '{1}' AND s.slot_name IS NOT DISTINCT FROM '{0}' AS is_peer
                   FROM pg_stat_replication r LEFT JOIN pg_replication_slots s ON s.active_pid = r.pid
                   WHERE lower(r.application_name) IN ('{0}', '{2}') AND r.state IN ('catchup', 'streaming'))
    SELECT (SELECT max(flush_lsn) FROM named WHERE is_peer AND state = 'streaming'),
           (SELECT count(pg_terminate_backend(pid)) FROM named WHERE NOT is_peer),
           (SELECT min(coalesce(host(client_addr), 'this node')) FROM named WHERE NOT is_peer))";

// Objects that were created in single-user mode have the low numbers of system objects, so names are checked too.
constexpr std::string_view user_objects_query = R"(
    SELECT EXISTS (SELECT FROM pg_authid WHERE rolname !~ '^pg_' AND rolname NOT IN (session_user, '{}'))
        OR EXISTS (SELECT FROM pg_database WHERE datname NOT IN ('template0', 'template1', 'postgres'))
        OR EXISTS (SELECT FROM pg_namespace WHERE nspname !~ '^pg_' AND nspname NOT IN ('public', 'information_schema'))
        OR EXISTS (SELECT FROM pg_depend WHERE objid >= 16384 OR refobjid = to_regnamespace('public'))
        OR EXISTS (SELECT FROM pg_largeobject_metadata)
        OR EXISTS (SELECT FROM pg_tablespace WHERE spcname !~ '^pg_'))";

// The server skips a value that it cannot apply, and loads the others.
constexpr char const* reload_obstacle_query = R"(
    SELECT concat(sourcefile || ', line ' || sourceline || ': ', error) FROM pg_file_settings
    WHERE error <> 'setting could not be applied' AND error NOT LIKE '%without restarting%' ORDER BY seqno LIMIT 1)";

constexpr std::uint64_t first_version_with_transaction_timeout = 17;

}  // namespace

Result<Done> log_in_locally(PostgresSession& connection, Installation const& installation, PostgresSession::Parameters parameters,
                            Instant deadline, bool verbose) {
    Account const& owner = installation.data.owner();
    std::string const sockets = installation.data.lock_file().socket_directory;
    if (sockets.empty()) return Error{"cannot find the server's Unix socket. Set unix_socket_directories"};
    parameters.insert({{"host", sockets}, {"port", std::to_string(installation.port)}, {"user", owner.name}});
    parameters["options"] +=
        " -c log_statement=none -c log_min_duration_statement=-1 -c log_duration=off -c log_replication_commands=off";
    // The same version has login triggers, and one that fails would lock clusterd out.
    if (installation.version() >= first_version_with_transaction_timeout)
        parameters["options"] += " -c transaction_timeout=0 -c event_triggers=off";
    auto const opened = open_session(connection, std::move(parameters), &owner, deadline, verbose);
    if (opened) return Done{};
    return Error{fmt::format("cannot log in as {} through the socket in {}: {}", owner.name, sockets, opened.error())};
}

void LocalServer::disconnect() {
    control_.close();
    replication_.close();
}

Result<Done> LocalServer::open(PostgresSession& connection, Instant deadline, bool replication) const {
    PostgresSession::Parameters parameters{{"application_name", control_application},
                                           {"replication", replication ? "database" : "false"}};
    auto opened = log_in_locally(connection, installation_, parameters, deadline);
    if (opened || replication || ms_left(deadline) <= 0) return opened;
    // A replication connection also runs SQL, and does not count towards max_connections.
    parameters["replication"] = "database";
    return log_in_locally(connection, installation_, parameters, deadline) ? Done{} : opened;
}

Result<Done> LocalServer::connect(Instant deadline) {
    if (control_.is_open()) return Done{};
    alone_ = false;
    if (auto const opened = open(control_, deadline); !opened) return opened.failure();
    auto const row = control_.query("SELECT system_identifier FROM pg_control_system()", deadline);
    if (row) {
        system_ = row->text(0);
        return Done{};
    }
    control_.close();
    return row.failure();
}

Result<PostgresRow> LocalServer::query(std::string const& statement, Instant deadline) {
    if (auto const connected = connect(deadline); !connected) return connected.failure();
    return control_.query(statement, deadline);
}

Result<Done> LocalServer::await(std::string const& condition, std::string const& what, Instant deadline) {
    for (;;) {
        auto const row = control_.query(condition, deadline);
        if (!row) return row.failure();
        if (row->is_true(0)) return Done{};
        if (!pause_before(deadline)) return Error{"timed out waiting for " + what};
    }
}

Result<ServerView> LocalServer::view(Instant deadline) {
    auto const row = query(
        "SELECT NOT pg_is_in_recovery(), current_setting('synchronous_standby_names'), "
        "CASE WHEN NOT pg_is_in_recovery() THEN pg_current_wal_flush_lsn() END, "
        "CASE WHEN NOT pg_is_in_recovery() THEN left(pg_walfile_name(pg_current_wal_flush_lsn()), 8) END",
        deadline);
    if (!row) return row.failure();
    ServerView view;
    view.primary = row->is_true(0);
    view.synchronous_standby = row->text(1);
    view.end = {system_, static_cast<Timeline>(number_in(row->text(3), 16)), lsn_in(row->text(2)), installation_.data.promotions()};
    auto const added = view.primary ? add_primary_view(view, deadline) : add_replica_view(view, deadline);
    if (!added) return added.failure();
    if (view.end.timeline == 0 || view.end.lsn == 0) return Error{"the server reported its log position in an unknown format"};
    return view;
}

Result<Done> LocalServer::add_primary_view(ServerView& view, Instant deadline) {
    replication_.close();
    auto const row =
        control_.query(fmt::format(primary_query, view.end.replica_name(), replication_role, absent_standby), deadline);
    if (!row) return row.failure();
    view.impostor = row->text(2);
    if (!row->text(0).empty() && row->text(1) == "0") view.acknowledged = lsn_in(row->text(0));
    return Done{};
}

Result<Done> LocalServer::add_replica_view(ServerView& view, Instant deadline) {
    if (!replication_.is_open()) {
        if (auto const opened = open(replication_, deadline, true); !opened) return opened.failure();
    }
    auto const identity = replication_.query("IDENTIFY_SYSTEM", deadline);
    if (!identity) return identity.failure();
    view.end.timeline = static_cast<Timeline>(number_in(identity->text(1)));
    view.end.lsn = lsn_in(identity->text(2));
    auto const row = control_.query(replica_query, deadline);
    if (!row) return row.failure();
    view.has_source = row->is_true(0);
    view.streaming = row->is_true(1);
    view.replayed = std::min(lsn_in(row->text(2)), view.end.lsn);
    view.replay_idle = row->is_true(3) || (!view.streaming && restores_in_vain(view.replayed));
    view.replay_paused = row->is_true(4);
    return Done{};
}

// The server pauses between its attempts only if they take less than a second, which an archive in a cloud does not achieve.
bool LocalServer::restores_in_vain(Lsn replayed) {
    constexpr int more_than_one_attempt = 6;
    if (std::exchange(replayed_, replayed) != replayed) restores_ = {};
    restores_.observe(installation_.data.running_server());
    return restores_.runs() > more_than_one_attempt;
}

Result<bool> LocalServer::has_user_objects(Instant deadline) {
    std::string const statement = fmt::format(user_objects_query, replication_role);
    auto row = query(statement, deadline);
    if (row && row->text(0) == "f") {
        PostgresSession other;
        auto const opened =
            log_in_locally(other, installation_, {{"dbname", "template1"}, {"application_name", control_application}}, deadline);
        row = opened ? other.query(statement, deadline) : opened.failure();
    }
    if (!row) return row.failure();
    return row->text(0) != "f";
}

Result<std::string> LocalServer::reload_obstacle(Instant deadline) {
    auto const row = query(reload_obstacle_query, deadline);
    if (!row) return row.failure();
    return printable_line(row->text(0));
}

Result<Done> LocalServer::end_earlier_connections(Instant deadline) {
    if (auto const connected = connect(deadline); !connected) return connected.failure();
    if (alone_) return Done{};
    auto const ended =
        await(fmt::format("SELECT count(pg_terminate_backend(pid)) = 0 FROM pg_stat_activity WHERE application_name = "
                          "'{}' AND usename = session_user AND pid NOT IN (pg_backend_pid(), {})",
                          control_application, replication_.backend_pid()),
              "the end of clusterd's earlier connections", deadline);
    alone_ = static_cast<bool>(ended);
    return ended;
}

Result<Done> LocalServer::store_setting(std::string const& name, std::string const& value, Instant deadline) {
    auto row = control_.query("SELECT current_setting('allow_alter_system', true) = 'off'", deadline);
    if (row && row->is_true(0)) return installation_.data.write_settings({{name, value}});
    if (row) row = control_.query(fmt::format("ALTER SYSTEM SET {} = {}", name, sql_literal(value)), deadline);
    if (!row) return row.failure();
    return Done{};
}

Result<Done> LocalServer::set(std::string const& name, std::string const& value, Instant deadline) {
    if (auto const ended = end_earlier_connections(deadline); !ended) return ended.failure();
    auto const stored = store_setting(name, value, deadline);
    auto const reloaded = stored ? control_.query("SELECT pg_reload_conf()", deadline) : stored.failure();
    if (!reloaded) return Error{fmt::format("cannot set {}: {}", name, reloaded.error())};
    auto const obstacle = reload_obstacle(deadline);
    bool const hindered = obstacle && !obstacle->empty();
    auto loaded = await(fmt::format("SELECT current_setting('{}') = {}", name, sql_literal(value)), "the new value of " + name,
                        std::min(deadline, boot_now() + std::chrono::seconds(hindered ? 2 : 5)));
    if (loaded || !hindered) return loaded;
    return Error{
        fmt::format("cannot set {}, because the server cannot load its configuration: {}. Correct that file", name, *obstacle)};
}

}  // namespace clusterd::postgres
