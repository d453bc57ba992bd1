// The server of mariadb.service. See servers.hpp.
#include "clusterd/features/databases/machine/programs.hpp"
#include "clusterd/features/databases/machine/servers.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/service/description.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/secret_file.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "config/file_sets.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <stdexcept>

namespace clusterd::machine {
namespace {

ToolCall mariadb_login(PackagedDatabase const& server, std::string const& user, std::string const& password = {}) {
    return {.argv = {"mariadb", "--no-defaults", "--user=" + user, "--socket=" + server.socket, "-BN"},
            .environment = {"MYSQL_PWD=" + password}};
}

// The last attempt uses the logins that the machine's own scripts have, in debian.cnf and ~/.my.cnf.
std::optional<ToolCall> mariadb_root_login(PackagedDatabase const& server, std::string const& password) {
    ToolCall stored{{"mariadb", "--host=localhost", "--protocol=socket", "--socket=" + server.socket, "-BN"}};
    if (std::filesystem::exists(layouts::mariadb_maintenance_login))
        stored.argv.insert(stored.argv.begin() + 1, std::string("--defaults-extra-file=") + layouts::mariadb_maintenance_login);
    for (ToolCall const& login : {mariadb_login(server, "root", password), stored})
        if (try_database_tool(login).success()) return login;
    return std::nullopt;
}

std::string ask_mariadb(ToolCall login, std::string statements) {
    login.input = std::move(statements);
    return run_database_tool(login);
}

std::string mariadb_secret(std::string const& path) {
    auto const secret = read_secret_file(path);
    if (!secret) throw std::runtime_error("the password file " + secret.error());
    return secret->substr(0, secret->find_first_of("\r\n"));
}

bool is_user_schema(std::filesystem::path const& entry) {
    std::string const name = entry.filename();
    std::error_code error;
    if (name.find_first_of(".+#") != std::string::npos || !std::filesystem::is_directory(entry, error)) return false;
    if (name == "test") return unit_files::entries_of_directory(entry).size() > 1;
    return name != "mysql" && name != "sys" && name != "performance_schema";
}

void examine_running_mariadb(PackagedDatabase& server, std::string const& password) {
    os::RunResult const attempt = try_database_tool(mariadb_login(server, "root"));
    server.running = attempt.errors.find("ERROR 2002") == std::string::npos;
    if (!server.running && database_unit_runs(server.unit)) {
        server.running = true;
        server.obstacle =
            "it does not respond on " + server.socket + ". Wait until it has started, or correct 'socket' in its configuration";
        return;
    }
    if (!server.running) return;
    server.root_is_denied = !attempt.success();
    auto const login = mariadb_root_login(server, server.root_is_denied ? password : "");
    server.needs_password = !login;
    if (!login) return;
    std::error_code error;
    if (!std::filesystem::equivalent(ask_mariadb(*login, "SELECT @@datadir"), server.data, error))
        server.obstacle = "it does not use " + server.data + ". Put its real 'datadir' into its configuration files";
    if (!ask_mariadb(*login, "SHOW ALL SLAVES STATUS; SHOW VARIABLES WHERE Variable_name = 'wsrep_on' AND Value = 'ON'").empty())
        server.obstacle = "it replicates from another server. End that with STOP SLAVE and RESET SLAVE ALL, or turn Galera off";
}

std::map<std::string, std::string> options_printed_by(std::vector<std::string> const& command) {
    std::map<std::string, std::string> options{
        {"--datadir", "/var/lib/mysql"}, {"--port", "3306"}, {"--socket", "/run/mysqld/mysqld.sock"}, {"--user", "mysql"}};
    for (std::string const& line : words_between(run_database_tool({command}), "\n"))
        options[line.substr(0, line.find('='))] = line.substr(line.find('=') + 1);
    return options;
}

std::string mariadb_configuration_directory() {
    for (char const* const path : layouts::mariadb_configuration)
        if (std::filesystem::is_directory(path)) return path;
    return layouts::mariadb_configuration.front();
}

}  // namespace

DatabaseReply find_mysql_server() {
    std::string const program = program_path("mysqld");
    if (program.empty() || run_database_tool({{program, "--version"}}).find("MariaDB") != std::string::npos) return {};
    for (std::string const unit : layouts::mysql_units) {
        ServiceDescription const service = describe_service({.unit = unit}, {.command = true});
        if (service.command.empty() || service.property("Id") != unit) continue;
        PackagedDatabase const server{.type = "mysql",
                                      .unit = unit,
                                      .series = series_of_program(program),
                                      .data = plain_path(options_printed_by({"my_print_defaults", "mysqld"})["--datadir"]),
                                      .running = database_unit_runs(unit)};
        return {.servers = {server}};
    }
    return {};
}

DatabaseReply find_mariadb_server(std::string const& root_password) {
    if (program_path("mariadbd").empty()) return {};
    auto options = options_printed_by({"my_print_defaults", "--mysqld"});
    PackagedDatabase server{.type = "mariadb",
                            .unit = "mariadb.service",
                            .series = series_of_program(program_path("mariadbd")),
                            .config = mariadb_configuration_directory(),
                            .data = plain_path(options["--datadir"]),
                            .port = options["--port"],
                            .socket = options["--socket"],
                            .user = options["--user"]};
    bool const has_data = std::ranges::any_of(unit_files::entries_of_directory(server.data), is_user_schema);
    server.content = has_data ? DatabaseContent::data : DatabaseContent::empty;
    for (char const* const log : {"--log_error", "--log-error", "--slow_query_log_file", "--log_slow_query_file"})
        server.directories.push_back(std::filesystem::path(options[log]).parent_path());
    for (std::string& path : words_between(options["--tmpdir"], ":")) server.directories.push_back(std::move(path));
    examine_running_mariadb(server, root_password);
    bool const lacks_backup = program_path("mariadb-backup").empty();
    if (lacks_backup && distribution_family() == layouts::Family::debian && package_manager().can_install())
        server.missing_package = "mariadb-backup";
    if (lacks_backup && !server.missing_package)
        server.warnings.emplace_back(
            "The replica is built from a dump, which is slower and blocks schema changes. To avoid that, first install the package "
            "mariadb-backup on both nodes.");
    return {.servers = {server}, .installed_series = {server.series}};
}

std::optional<ToolCall> mariadb_administrator(PackagedDatabase const& server, std::string const& root_password,
                                              std::string const& password_file) {
    if (password_file.empty()) return mariadb_root_login(server, server.root_is_denied ? root_password : "");
    for (ToolCall const& login :
         {mariadb_login(server, "root"), mariadb_login(server, "clusterd_replication", mariadb_secret(password_file))})
        if (try_database_tool(login).success()) return login;
    return std::nullopt;
}

// Another version would upgrade and restart the server. The transient unit lets the installation finish, whatever happens to this
// process.
DatabaseReply install_mariadb_backup() {
    if (!program_path("mariadb-backup").empty()) return {};
    try {
        PackageManager const& manager = package_manager();
        std::string const program = program_path("mariadbd");
        auto owners = manager.owners({program}).value_or(std::map<std::string, std::string>());
        std::string const version = manager.installed()[owners[program]].version;
        if (version.empty()) throw std::runtime_error("no package has " + program);
        ToolCall call{.argv = {"systemd-run", "--quiet", "--wait", "--pipe", "--collect"}, .timeout = std::chrono::minutes(8)};
        std::ranges::copy(manager.installation_command({manager.with_version("mariadb-backup", version)}),
                          std::back_inserter(call.argv));
        run_database_tool(call);
        return {};
    } catch (std::runtime_error const& error) {
        return {.notes = {fmt::format("mariadb-backup could not be installed ({}). The replica is therefore built from a dump, "
                                      "which is slower and blocks schema changes.",
                                      error.what())}};
    }
}

void admit_to_mariadb(DatabaseRequest const& request) {
    auto const login = mariadb_root_login(request.server, request.root_password);
    if (!login) throw std::runtime_error("MariaDB does not accept the password of root");
    std::string literal;
    for (char const each : mariadb_secret(request.password_file)) literal.append(each == '\'' ? 2 : 1, each);
    ask_mariadb(*login, fmt::format("SET sql_log_bin = 0, sql_log_off = 1, sql_mode = 'NO_BACKSLASH_ESCAPES';\n"
                                    "GRANT ALL ON *.* TO clusterd_replication@localhost IDENTIFIED BY '{}' WITH GRANT OPTION",
                                    literal));
}

void release_mariadb(DatabaseRequest const& request) {
    start_database_unit(request.server.unit);
    value_or_throw(systemctl::order({"enable", "--", request.server.unit}, database_tool_timeout));
    auto login = mariadb_root_login(request.server, "");
    if (!login) login = mariadb_login(request.server, "clusterd_replication", mariadb_secret(request.password_file));
    // An earlier attempt has removed that account.
    std::string const refusal = try_database_tool(*login).errors;
    if (refusal.find("ERROR 1045") != std::string::npos || refusal.find("ERROR 1698") != std::string::npos) return;
    ask_mariadb(*login,
                "SELECT IFNULL(CONCAT('DROP USER ', GROUP_CONCAT(QUOTE(User), '@', QUOTE(Host))), 'DO 0') INTO @removal "
                "FROM mysql.global_priv WHERE User = 'clusterd_replication'; EXECUTE IMMEDIATE @removal");
}

}  // namespace clusterd::machine
