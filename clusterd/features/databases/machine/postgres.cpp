// The clusters of Debian's postgresql-common, and the servers of postgres_units.hpp. See servers.hpp.
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/databases/machine/programs.hpp"
#include "clusterd/features/databases/machine/servers.hpp"
#include "clusterd/platform/machine/databases/postgres_units.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd::machine {
namespace {

// The lines of postmaster.pid are the process, the data directory, the start time, the port and the socket's directory.
ToolCall psql_call(PackagedDatabase const& server, std::string statements) {
    ToolCall call{
        {"psql", "-XqAtw", "-v", "ON_ERROR_STOP=1", "postgres"}, server.user, std::move(statements), {"PGPASSFILE=/nonexistent"}};
    if (!server.cluster.empty()) {
        call.argv.insert(call.argv.begin() + 1, {"--cluster", server.cluster});
        return call;
    }
    call.argv.front() = server.program + "/psql";
    std::string const lock_file = text_of_file(server.data + "/postmaster.pid");
    if (auto const lines = split_lines(lock_file); lines.size() >= 5)
        call.environment.insert(call.environment.end(), {fmt::format("PGPORT={}", lines[3]), fmt::format("PGHOST={}", lines[4])});
    return call;
}

// Whatever a user creates has a number from 16384 on, which is also the name of its file or directory.
bool has_numbered_objects(std::filesystem::path const& directory, int depth) {
    return std::ranges::any_of(unit_files::entries_of_directory(directory), [depth](std::filesystem::path const& entry) {
        auto const number = parse_integer(entry.filename().string());
        return number && (*number >= 16384 || (depth > 0 && has_numbered_objects(entry, depth - 1)));
    });
}

std::string postgres_obstacle(PackagedDatabase const& server, std::string const& state) {
    if (state.find("patroni") != std::string::npos || state.find("pacemaker") != std::string::npos)
        return "another cluster manager runs it. Stop that manager on both nodes first";
    if (!server.running) return {};
    if (state.find("recovery") != std::string::npos) return "it is a replica. Adopt its primary, or promote it first";
    os::RunResult const login = try_database_tool(psql_call(server, ""));
    if (login.success()) return {};
    return fmt::format(
        "the user {0} cannot log in without a password ({1}). Put the line 'local all {0} peer' first in {2}/pg_hba.conf, and "
        "reload the server",
        server.user, login.errors.substr(0, login.errors.find('\n')), server.config);
}

void set_postgres_start(PackagedDatabase const& server, std::string const& mode) {
    if (server.cluster.empty()) return;
    run_database_tool({{"dd", "conv=fsync", "of=" + server.config + "/start.conf"}, server.user, mode + "\n"});
}

// `state` is that of pg_lsclusters.
PackagedDatabase examined_postgres(PackagedDatabase server, std::string const& state) {
    server.type = "postgres";
    server.running = state.starts_with("online");
    bool const has_data = has_numbered_objects(server.data + "/base", 1) || has_numbered_objects(server.data + "/pg_tblspc", 0);
    server.content = has_data ? DatabaseContent::data : DatabaseContent::empty;
    auto links = unit_files::entries_of_directory(server.data + "/pg_tblspc");
    links.emplace_back(server.data + "/pg_wal");
    for (auto const& link : links)
        if (std::filesystem::is_symlink(link)) server.directories.push_back(std::filesystem::read_symlink(link));
    server.obstacle = postgres_obstacle(server, state);
    return server;
}

void add_debian_clusters(DatabaseReply& found) {
    for (std::string const& program : paths_matching(layouts::DebianCluster{"*", ""}.programs() + "/postgres"))
        found.installed_series.push_back(words_between(program, "/").at(3));
    if (found.installed_series.empty() || program_path("pg_lsclusters").empty()) return;
    // The columns are the version, name, port, state, owner, data directory and log file.
    for (std::string const& line : words_between(run_database_tool({{"pg_lsclusters", "--no-header"}}), "\n")) {
        std::vector<std::string> const words = words_between(line, " ");
        if (words.size() < 7) continue;
        layouts::DebianCluster const cluster{words[0], words[1]};
        found.servers.push_back(examined_postgres({.unit = cluster.unit(),
                                                   .series = words[0],
                                                   .cluster = words[0] + "/" + words[1],
                                                   .config = cluster.configuration(),
                                                   .data = fmt::format("{}", fmt::join(words.begin() + 5, words.end() - 1, " ")),
                                                   .port = words[2],
                                                   .user = words[4]},
                                                  words[3]));
    }
}

// A data directory that is still empty has no setting.
std::string port_of_postgres(PostgresUnit const& unit) {
    std::string usual = unit.port.empty() ? "5432" : unit.port;
    os::RunResult const printed =
        try_database_tool({{unit.programs + "/postgres", "-C", "port", "-D", unit.data}, unit.user, "", {"PGPORT=" + usual}});
    return printed.success() ? std::string(trim_end(printed.output)) : usual;
}

PackagedDatabase server_of_postgres_unit(PostgresUnit const& unit) {
    bool const runs = try_database_tool({{unit.programs + "/pg_ctl", "status", "-D", unit.data}, unit.user}).success();
    std::string state = runs ? "online" : "down";
    if (std::filesystem::exists(unit.data + "/standby.signal")) state += ",recovery";
    PackagedDatabase server = examined_postgres({.unit = unit.name,
                                                 .series = series_of_program(unit.programs + "/postgres"),
                                                 .config = unit.data,
                                                 .data = unit.data,
                                                 .port = port_of_postgres(unit),
                                                 .user = unit.user,
                                                 .program = unit.programs},
                                                state);
    if (unit.has_options)
        server.obstacle =
            "its unit gives the server options that clusterd would not. Move them to " + unit.data + "/postgresql.conf";
    if (std::filesystem::exists(unit.data + "/patroni.dynamic.json") && !database_unit_runs(unit.name) && runs)
        server.obstacle = postgres_obstacle(server, "patroni");
    return server;
}

}  // namespace

DatabaseReply find_postgres_servers() {
    DatabaseReply found;
    add_debian_clusters(found);
    for (PostgresUnit const& unit : postgres_units()) {
        if (!std::filesystem::exists(unit.programs + "/postgres")) continue;
        found.servers.push_back(server_of_postgres_unit(unit));
        found.installed_series.push_back(found.servers.back().series);
    }
    return found;
}

// The server's owner may have started it without the unit.
void stop_postgres(PackagedDatabase const& server) {
    if (server.cluster.empty())
        try_database_tool({{server.program + "/pg_ctl", "stop", "-D", server.data}, server.user});
    else
        try_database_tool({{"pg_ctlcluster", "--skip-systemctl-redirect", server.cluster, "stop"}});
}

void retire_postgres(PackagedDatabase const& server) {
    if (std::filesystem::exists(server.config)) set_postgres_start(server, "manual");
}

std::string release_postgres(PackagedDatabase const& server) {
    std::vector<std::string> removal{"rm", "-rf", "--", server.data + ".clusterd/pgpass"};
    for (char const* const name : {"/standby.signal", "/clusterd.id", "/clusterd.seal", "/clusterd.promotions"})
        removal.push_back(server.data + name);
    // Without its replica, a slot would fill the disk.
    for (auto const& slot : unit_files::entries_of_directory(server.data + "/pg_replslot"))
        if (slot.filename().string().starts_with("clusterd_")) removal.push_back(slot);
    run_database_tool({removal, server.user});
    edit_database_file(server.data + "/postgresql.auto.conf",
                       "/^(primary_conninfo|primary_slot_name|synchronous_standby_names|recovery_target[a-z_]*) /d; "
                       "/^synchronized_standby_slots.*clusterd_/d");
    edit_database_file(server.config + "/pg_hba.conf", "/# managed by clusterd$/d");
    set_postgres_start(server, "auto");
    start_database_unit(server.unit);
    value_or_throw(systemctl::order({"enable", "--", server.cluster.empty() ? server.unit : layouts::DebianCluster::parent_unit},
                                    database_tool_timeout));
    // postgresql.conf may still name a replica from before the adoption.
    return run_database_tool(psql_call(server, R"(SET synchronous_commit = local;
        SELECT 'ALTER SYSTEM SET synchronous_standby_names = ''''',
            $$SELECT 'synchronous_standby_names is now empty, so commits wait for no replica.' FROM pg_reload_conf()$$
            WHERE current_setting('synchronous_standby_names') <> '' \gexec
        DROP FUNCTION IF EXISTS pg_catalog.pg_read_binary_file(text, bigint, integer, boolean);
        SELECT 'DROP OWNED BY clusterd_replication', 'DROP ROLE clusterd_replication'
            WHERE to_regrole('clusterd_replication') IS NOT NULL \gexec
        )"));
}

}  // namespace clusterd::machine
