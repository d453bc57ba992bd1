#include "resources/replication/redis/settings.hpp"

#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/secret_file.hpp"
#include "config/attributes.hpp"

#include <fmt/format.h>

#include <sstream>

namespace clusterd::redis {

constexpr std::size_t longest_configuration = 1U << 20;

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
    if (password_file.empty()) return std::string();
    auto const secret = read_secret_file(password_file);
    if (!secret) return secret.failure();
    std::string password = secret->substr(0, secret->find_first_of("\r\n"));
    if (password.empty()) return Error{"the first line of " + password_file + " is empty; write the password there"};
    return password;
}

std::string Settings::configured(std::string const& setting, std::string fallback) const {
    auto const text = os::read_file(config, longest_configuration);
    return text ? last_setting(*text, setting, std::move(fallback)) : fallback;
}

std::string server_configuration(Settings const& settings, std::string const& password, std::string const& role_lines) {
    std::string text =
        "# clusterd writes this file at each start of the server. Changes to it are lost.\n"
        "repl-backlog-size 16mb\n";
    if (!settings.config.empty()) text += "include " + config_argument(settings.config) + "\n";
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
