#include "resources/replication/mariadb/settings.hpp"

#include "clusterd/platform/os/run_child.hpp"
#include "clusterd/platform/os/secret_file.hpp"
#include "config/attributes.hpp"

#include <strings.h>
#include <unistd.h>
#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <sstream>

namespace clusterd::mariadb {
namespace {

constexpr std::size_t longest_password = 96;  // CHANGE MASTER accepts no more.
constexpr std::uint32_t above_usual_ids = 1U << 16;
constexpr std::uint32_t upper_half = 1U << 31;

// The promise that no acknowledged write is lost rests on these options, so they override the configuration files.
constexpr std::array fixed_options{
    "--read-only=ON",
    "--skip-slave-start",
    "--event-scheduler=OFF",
    "--sync-binlog=1",
    "--innodb-flush-log-at-trx-commit=1",
    "--log-slave-updates=ON",
    "--gtid-strict-mode=ON",
    "--gtid-domain-id=0",
    "--relay-log=clusterd-relay",
    "--relay-log-index=clusterd-relay.index",
    "--relay-log-info-file=clusterd-relay.info",
    "--master-info-file=clusterd-primary.info",
    "--slave-net-timeout=5",
    "--loose-slave-connections-needed-for-purge=0",  // From 11.4 on, a replica would otherwise keep all binary logs.
    "--rpl-semi-sync-master-enabled=OFF",
    "--rpl-semi-sync-master-wait-point=AFTER_SYNC",
    "--rpl-semi-sync-master-wait-no-slave=ON",
    "--rpl-semi-sync-master-timeout=18446744073709551615",
    "--rpl-semi-sync-slave-kill-conn-timeout=1",
    // Depending on the version, the opposite of either option makes crash recovery truncate the binary log.
    "--rpl-semi-sync-slave-enabled=OFF",
    "--init-rpl-role=MASTER",
};

}  // namespace

Result<std::string> find_program(std::string const& name) {
    for (char const* const directory : {"/usr/local/sbin/", "/usr/local/bin/", "/usr/sbin/", "/usr/bin/", "/usr/libexec/"})
        if (access((directory + name).c_str(), X_OK) == 0) return directory + name;
    bool const for_backups = name == backup_program || name == "mbstream";
    return Error{"the program " + name + " is not installed; install the package " +
                 (for_backups ? backup_program : "mariadb-server")};
}

Settings::Settings(ResourceSpec const& spec) : resource(spec.name), replication(replication_settings(spec)) {
    Attributes const given(spec.attributes);
    data = given.text("data");
    while (data.size() > 1 && data.ends_with('/')) data.pop_back();
    config = given.text("config");
    socket = given.text("socket");
    listen = given.text("listen");
    user = given.text("user");
    password_file = given.text("password-file");
    logs_rows = given.text("binlog-format") == "row";
    port = given.number("port", 0);
    if (char const* const state = std::getenv("CLUSTERD_STATE_DIR"))
        serial_file = std::string(state) + "/mariadb-" + resource + ".seal";
}

Result<std::string> Settings::password() const {
    auto const secret = read_secret_file(password_file);
    if (!secret) return Error{"the password file " + secret.error()};
    std::string line = secret->substr(0, secret->find_first_of("\r\n"));
    bool const printable = std::all_of(line.begin(), line.end(), [](char each) { return each >= ' ' && each <= '~'; });
    if (line.empty() || line.size() > longest_password || !printable)
        return Error{"the first line of " + password_file + " must be a password of 1 to 96 printable ASCII characters"};
    return line;
}

Login Settings::local_login() const {
    auto const secret = password();
    return {.socket = socket, .password = secret ? *secret : "", .spare_user = replication_account};
}

Result<Login> Settings::peer_login() const {
    auto const secret = password();
    if (!secret) return secret.failure();
    return Login{.address = replication.peer_address, .port = port, .user = replication_account, .password = *secret};
}

Result<std::vector<std::string>> Settings::command(std::string const& program) const {
    auto const path = find_program(program);
    if (!path) return path.failure();
    std::vector<std::string> argv{*path};
    if (!config.empty()) argv.push_back("--defaults-file=" + config);
    return argv;
}

Result<ServerOptions> Settings::server_options() const {
    auto argv = command("my_print_defaults");
    if (!argv) return argv.failure();
    argv->emplace_back("--mysqld");
    auto const printed = os::run_child({.argv = *argv, .environment = std::vector<std::string>{}},
                                       {.timeout = std::chrono::seconds(10), .errors = os::ErrorOutput::separate});
    if (!printed) return Error{"cannot run " + argv->front() + ": " + printed.error()};
    if (!printed->success())
        return Error{"cannot read the server's configuration: " + printed->errors.substr(0, printed->errors.find('\n'))};
    ServerOptions options;
    std::istringstream lines(printed->output);
    for (std::string line; std::getline(lines, line);) {
        std::size_t const equals = std::min(line.find('='), line.size());
        std::string name = line.substr(0, equals);
        for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
        std::replace(name.begin(), name.end(), '_', '-');
        for (std::string_view const prefix : {"--", "loose-"})
            if (name.starts_with(prefix)) name.erase(0, prefix.size());
        options[name] = line.substr(std::min(equals + 1, line.size()));
    }
    return options;
}

Result<std::vector<std::string>> Settings::server_command(std::string const& directory) const {
    auto argv = command("mariadbd");
    if (!argv) return argv;
    std::string const log_name = binary_log_name;
    argv->insert(argv->end(), {"--datadir=" + directory, "--pid-file=" + directory + "/" + pid_file_name,
                               "--server-id=" + std::to_string(draw_server_id()), "--log-bin=" + log_name,
                               "--log-bin-index=" + log_name + ".index", std::string("--ignore-db-dirs=") + work_directory_name});
    argv->insert(argv->end(), fixed_options.begin(), fixed_options.end());
    return argv;
}

std::vector<std::string> Settings::adjustments(ServerOptions const& options) const {
    auto const value = [&](char const* name, char const* usual) { return options.contains(name) ? options.at(name) : usual; };
    // The file ibtmp1 holds the seal (provenance.hpp).
    std::vector<std::string> argv{"--innodb-temp-data-file-path=clusterd-" +
                                  value("innodb-temp-data-file-path", "ibtmp1:12M:autoextend")};
    // A replica that flushes each transaction separately falls behind a primary that flushes groups, which delays a promotion.
    if (!options.contains("slave-parallel-threads") && !options.contains("slave-parallel-workers"))
        argv.insert(argv.end(), {"--slave-parallel-threads=8", "--slave-parallel-mode=conservative"});
    if (!options.contains("expire-logs-days") && !options.contains("binlog-expire-logs-seconds") && !options.contains("log-bin"))
        argv.emplace_back("--expire-logs-days=10");
    // With a binary log, only SUPER may create triggers and functions.
    if (!options.contains("log-bin")) argv.emplace_back("--log-bin-trust-function-creators=ON");
    // A statement that calls a function such as UUID() would give each copy another value.
    if (strcasecmp(value("binlog-format", "").c_str(), "statement") == 0) argv.emplace_back("--binlog-format=MIXED");
    if (logs_rows) argv.insert(argv.end(), {"--binlog-format=ROW", "--slave-run-triggers-for-rbr=NO"});
    return argv;
}

bool Settings::overrides(std::string const& name, std::string const& value) const {
    if (name == "slave-run-triggers-for-rbr") return logs_rows;
    if (name == "binlog-format") return logs_rows || strcasecmp(value.c_str(), "statement") == 0;
    std::array const others{"datadir", "pid-file", "server-id",       "log-bin",     "log-bin-index",
                            "socket",  "port",     "skip-networking", "bind-address"};
    auto const is_fixed = [&](std::string_view option) {
        option = option.substr(0, option.find('='));
        return option == "--" + name || option == "--loose-" + name;
    };
    return std::any_of(fixed_options.begin(), fixed_options.end(), is_fixed) ||
           std::find(others.begin(), others.end(), name) != others.end();
}

std::uint32_t Settings::draw_server_id() const {
    auto const drawn = above_usual_ids + static_cast<std::uint32_t>(draw_copy_id() % (upper_half - above_usual_ids));
    return replication.node < replication.peer ? drawn : drawn + upper_half;
}

bool Settings::was_drawn_by_peer(std::uint32_t server_id) const {
    return server_id >= above_usual_ids && (server_id >= upper_half) == (replication.node < replication.peer);
}

}  // namespace clusterd::mariadb
