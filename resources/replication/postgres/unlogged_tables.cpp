#include "resources/replication/postgres/unlogged_tables.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <set>
#include <sstream>

namespace clusterd::postgres {
namespace {

// In the work directory. The first exists while files may have a second name, and says to which state of the data they belong.
constexpr char const* saved_unlogged_file = "unlogged";
constexpr char const* hidden_forks_file = "unlogged-hidden";
constexpr std::string_view saved_prefix = "pgsql_tmp_clusterd_saved_";
constexpr std::string_view hidden_prefix = "pgsql_tmp_clusterd_hidden_";
constexpr Lsn first_unlogged_lsn = 1000;

// GiST orders the page splits of an unlogged index by a counter, which a recovery resets.
constexpr char const* gist_rebuild_query = R"(
    SELECT string_agg(format('REINDEX INDEX %s;', c.oid::regclass), '') FROM pg_class c JOIN pg_am a ON a.oid = c.relam
    WHERE c.relpersistence = 'u' AND c.relkind = 'i' AND a.amname = 'gist')";

struct DatabaseDirectory {
    std::string path;  // It ends with a slash.
    std::uint64_t database = 0;
    std::vector<std::string> names;
};

std::vector<DatabaseDirectory> database_directories(DataDirectory const& data) {
    std::vector<std::string> parents{"base"};
    std::string const own_version = fmt::format("PG_{}_", data.version());
    for (std::string const& space : data.list("pg_tblspc"))
        for (std::string const& version : data.list("pg_tblspc/" + space))
            if (version.starts_with(own_version)) parents.push_back(fmt::format("pg_tblspc/{}/{}", space, version));
    std::vector<DatabaseDirectory> all;
    for (std::string const& parent : parents)
        for (std::string const& name : data.list(parent))
            if (number_in(name) != 0)
                all.push_back(
                    {fmt::format("{}/{}/{}/", data.path(), parent, name), number_in(name), data.list(parent + "/" + name)});
    return all;
}

// A relation's files have names such as 16384, 16384.1, 16384_fsm and 16384_init.
std::string relation_of_file(std::string const& name) {
    return name.substr(0, name.find_first_not_of("0123456789"));
}

bool is_init_fork(std::string const& name) {
    return !relation_of_file(name).empty() && name.substr(relation_of_file(name).size()).starts_with("_init");
}

// The original names of the files that have the prefix.
std::vector<std::string> names_under(std::string_view prefix, DatabaseDirectory const& directory) {
    std::vector<std::string> names;
    for (std::string const& name : directory.names)
        if (name.starts_with(prefix)) names.push_back(name.substr(prefix.size()));
    return names;
}

std::string second_name(std::string_view prefix, DatabaseDirectory const& directory, std::string const& name) {
    return fmt::format("{}{}{}", directory.path, prefix, name);
}

// The unlogged files, without their init forks.
std::vector<std::string> unlogged_files_in(DatabaseDirectory const& directory) {
    std::set<std::string> relations;
    for (std::string const& name : directory.names)
        if (is_init_fork(name)) relations.insert(relation_of_file(name));
    std::vector<std::string> files;
    for (std::string const& name : directory.names)
        if (!is_init_fork(name) && relations.contains(relation_of_file(name))) files.push_back(name);
    return files;
}

// No transaction has written while these values are the same.
std::string state_of_data(ControlData control) {
    return fmt::format("state: {} {} {}\n", control["Database system identifier"], control["Latest checkpoint's TimeLineID"],
                       control["Latest checkpoint's NextXID"]);
}

Error file_error(char const* verb, std::string const& path) {
    return Error{fmt::format("cannot {} {}: {}", verb, path, std::strerror(errno))};
}

Result<Done> give_second_names(DatabaseDirectory const& directory) {
    std::vector<std::string> const files = unlogged_files_in(directory);
    for (std::string const& name : files)
        if (link((directory.path + name).c_str(), second_name(saved_prefix, directory, name).c_str()) != 0)
            return file_error("link", directory.path + name);
    return files.empty() ? Done{} : os::sync_directory_of(directory.path + files.front());
}

bool is_saved_file(DatabaseDirectory const& directory, std::string const& name) {
    struct stat file{};
    struct stat saved{};
    return lstat((directory.path + name).c_str(), &file) == 0 &&
           lstat(second_name(saved_prefix, directory, name).c_str(), &saved) == 0 && file.st_ino == saved.st_ino;
}

// A relation counts only if it has its init fork and no new files. An attempt that has failed halfway can be repeated.
Result<Done> put_saved_files_back(DatabaseDirectory const& directory) {
    std::set<std::string> relations;
    for (std::string const& name : directory.names)
        if (is_init_fork(name)) relations.insert(relation_of_file(name));
    for (std::string const& name : unlogged_files_in(directory))
        if (!is_saved_file(directory, name)) relations.erase(relation_of_file(name));
    std::set<std::string> restored;
    for (std::string const& name : names_under(saved_prefix, directory)) {
        if (!relations.contains(relation_of_file(name))) continue;
        if (link(second_name(saved_prefix, directory, name).c_str(), (directory.path + name).c_str()) != 0 && errno != EEXIST)
            return file_error("restore", directory.path + name);
        restored.insert(relation_of_file(name));
    }
    for (std::string const& name : directory.names)
        if (is_init_fork(name) && restored.contains(relation_of_file(name)) &&
            std::rename((directory.path + name).c_str(), second_name(hidden_prefix, directory, name).c_str()) != 0)
            return file_error("rename", directory.path + name);
    return restored.empty() ? Done{} : os::sync_directory_of(directory.path + *restored.begin());
}

// A restore_command can bring log that is newer than the saved files.
Result<bool> has_replayed_nothing(LocalServer& server, ControlData saved, Instant deadline) {
    auto const view = server.view(deadline);
    if (!view) return view.failure();
    auto const row = server.query("SELECT pg_last_xact_replay_timestamp() IS NULL", deadline);
    if (!row) return row.failure();
    return view->end.timeline == number_in(saved["timeline"]) && row->is_true(0);
}

Error would_lose_rows(std::string const& cause) {
    return Error{cause + ". To go on would empty the unlogged tables, so correct this first"};
}

// The server finishes a statement although its client has gone, and queries wait for the index until then.
void rebuild_gist_indexes(Installation const& installation, LocalServer& server, std::uint64_t database, Instant deadline) {
    auto const name = server.query(fmt::format("SELECT datname FROM pg_database WHERE oid = {}", database), deadline);
    PostgresSession session;
    if (!name || !name->exists || !log_in_locally(session, installation, {{"dbname", name->text(0)}}, deadline)) return;
    auto const statements = session.query(gist_rebuild_query, deadline);
    if (!statements || statements->text(0).empty()) return;
    (void)session.query("SET client_connection_check_interval = 0;" + statements->text(0),
                        std::min(deadline, boot_now() + std::chrono::seconds(1)));
}

}  // namespace

Result<Done> reveal_init_forks(Installation const& installation) {
    if (!installation.work.contains(hidden_forks_file)) return Done{};
    for (DatabaseDirectory const& directory : database_directories(installation.data)) {
        ActingAs const acting(installation.data.owner());
        std::vector<std::string> const names = names_under(hidden_prefix, directory);
        for (std::string const& name : names)
            if (std::rename(second_name(hidden_prefix, directory, name).c_str(), (directory.path + name).c_str()) != 0)
                return file_error("restore", directory.path + name);
        if (auto const flushed = names.empty() ? Done{} : os::sync_directory_of(directory.path + names.front()); !flushed)
            return flushed.failure();
    }
    return installation.work.remove(hidden_forks_file);
}

void discard_unlogged_tables(Installation const& installation) {
    if (!installation.work.contains(saved_unlogged_file)) return;
    // Some of the files must not be restored without the others.
    if (!installation.work.write(saved_unlogged_file, "") && !installation.work.remove(saved_unlogged_file)) return;
    for (DatabaseDirectory const& directory : database_directories(installation.data)) {
        ActingAs const acting(installation.data.owner());
        for (std::string const& name : names_under(saved_prefix, directory))
            unlink(second_name(saved_prefix, directory, name).c_str());
    }
    (void)installation.work.remove(saved_unlogged_file);
}

Result<Done> save_unlogged_tables(Installation const& installation, ControlData const& control) {
    if (auto const revealed = reveal_init_forks(installation); !revealed) return revealed.failure();
    DataDirectory const& data = installation.data;
    ControlData values = control;
    std::string const& condition = values["Database cluster state"];
    bool const was_replica = condition == "shut down in recovery" || condition == "in archive recovery";
    std::string const state = state_of_data(control);
    if (was_replica && installation.work.read(saved_unlogged_file).starts_with(state)) return Done{};
    discard_unlogged_tables(installation);
    if (condition != "shut down" || data.contains("backup_label")) return Done{};
    std::vector<DatabaseDirectory> directories = database_directories(data);
    std::erase_if(directories, [](DatabaseDirectory const& each) { return unlogged_files_in(each).empty(); });
    if (directories.empty()) return Done{};
    std::string databases;
    Result<Done> done = installation.work.write(saved_unlogged_file, "");
    for (DatabaseDirectory const& directory : directories) {
        ActingAs const acting(data.owner());
        if (done) done = give_second_names(directory);
        databases += fmt::format(" {}", directory.database);
    }
    bool const has_gist = lsn_in(values["Fake LSN counter for unlogged rels"]) > first_unlogged_lsn;
    if (done)
        done = installation.work.write(
            saved_unlogged_file,
            fmt::format("{}timeline: {}\ngist:{}\n", state, values["Latest checkpoint's TimeLineID"], has_gist ? databases : ""));
    if (done) return done;
    discard_unlogged_tables(installation);  // The files still have their first names.
    return would_lose_rows(done.error());
}

Result<bool> can_restore_unlogged_tables(Installation const& installation, LocalServer& server, Instant deadline) {
    std::string const saved = installation.work.read(saved_unlogged_file);
    if (saved.empty()) return false;
    return has_replayed_nothing(server, parse_control_data(saved), deadline);
}

Result<Done> restore_unlogged_tables(Installation const& installation) {
    Result<Done> done = installation.work.write(hidden_forks_file, "");
    for (DatabaseDirectory const& directory : database_directories(installation.data)) {
        ActingAs const acting(installation.data.owner());
        if (done) done = put_saved_files_back(directory);
    }
    return done ? done : would_lose_rows(done.error());
}

Result<Done> finish_unlogged_tables(Installation const& installation, LocalServer& server, Instant deadline) {
    bool const were_restored = installation.work.contains(hidden_forks_file);
    if (auto const revealed = reveal_init_forks(installation); !revealed) return revealed.failure();
    std::istringstream databases(were_restored ? parse_control_data(installation.work.read(saved_unlogged_file))["gist"] : "");
    for (std::uint64_t database = 0; databases >> database;) rebuild_gist_indexes(installation, server, database, deadline);
    discard_unlogged_tables(installation);
    return Done{};
}

}  // namespace clusterd::postgres
