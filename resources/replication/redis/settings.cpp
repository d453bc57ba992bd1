#include "resources/replication/redis/settings.hpp"

#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/secret_file.hpp"
#include "config/attributes.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <sstream>

namespace clusterd::redis {

constexpr char const* no_configuration_line = "# This server includes a file only if the attribute 'config' names one.\n";

Settings::Settings(ResourceSpec const& resource) : name(resource.name), replication(replication_settings(resource)) {
    Attributes const given(resource.attributes);
    data = given.text("data");
    port = given.number("port", 6379);
    config = given.text("config");
    password_file = given.text("password-file");
    program = given.text("program", "redis-server");
    user = given.text("user", geteuid() == 0 ? "redis" : "");
    slots = parse_redis_slots(given.text("cluster-slots"));
    std::istringstream ports(given.text("cluster-ports"));
    for (int each = 0; ports >> each;) cluster_ports.push_back(each);
}

Result<std::string> Settings::read_password() const {
    if (password_file.empty()) {
        auto const own = own_configuration();
        return own ? own->value("requirepass") : std::string();
    }
    auto const secret = read_secret_file(password_file);
    if (!secret) return secret.failure();
    std::string password = secret->substr(0, secret->find_first_of("\r\n"));
    if (password.empty()) return Error{"the first line of " + password_file + " is empty; write the password there"};
    return password;
}

bool Settings::has_directory_of(RedisConfiguration const& configuration) const {
    std::error_code error;
    return std::filesystem::equivalent(configuration.value("dir"), data, error);
}

RedisConfiguration Settings::installed_configuration() const {
    RedisConfiguration found;
    for (RedisConfiguration const& installed : installed_redis_configurations()) {
        if (!has_directory_of(installed)) continue;
        if (installed.value("port", "6379") == std::to_string(port)) return installed;
        if (found.path.empty()) found = installed;
    }
    return found;
}

bool Settings::stays_without_configuration() const {
    auto const last = os::read_file(data + "/" + configuration_file, longest_configuration);
    if (!last) return false;
    if (last->starts_with(configuration_heading)) return last->find(no_configuration_line) != std::string::npos;
    return last->find("\ninclude ") == std::string::npos;
}

Result<RedisConfiguration> Settings::own_configuration() const {
    if (!config.empty()) return read_redis_configuration(config);
    return stays_without_configuration() ? RedisConfiguration{} : installed_configuration();
}

std::string server_configuration(Settings const& settings, std::string const& included, std::string const& password,
                                 std::string const& role_lines) {
    std::string text = std::string(configuration_heading) + "repl-backlog-size 16mb\n";
    if (included.empty() && settings.stays_without_configuration()) text += no_configuration_line;
    if (!included.empty()) text += "include " + config_argument(included) + "\n";
    text += fmt::format(R"(daemonize no
supervised no
pidfile ""
dir {data}
port {port}
bind * -::*
protected-mode no
bind-source-addr {address}
replica-announce-ip {address}
replica-announce-port {port}
replica-read-only yes
replica-ignore-maxmemory yes
replica-lazy-flush yes
repl-diskless-sync-delay 0
repl-diskless-load disabled
repl-backlog-ttl 0
masteruser {user}
)",
                        fmt::arg("data", config_argument(settings.data)), fmt::arg("port", settings.port),
                        fmt::arg("address", config_argument(settings.replication.own_address)),
                        fmt::arg("user", blocked_replication_user));
    // Without `masterauth` a replica would not log in at all. An account without a password accepts any password.
    text += "masterauth " + config_argument(password.empty() ? "none" : password) + "\n";
    if (!password.empty()) text += "requirepass " + config_argument(password) + "\n";
    return text + role_lines;
}

}  // namespace clusterd::redis
