#include "resources/replication/redis/settings.hpp"

#include "clusterd/platform/os/secret_file.hpp"
#include "config/attributes.hpp"

#include <fmt/format.h>

#include <sstream>

namespace clusterd::redis {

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

std::string config_argument(std::string_view text) {
    std::string argument = "\"";
    for (char const c : text) {
        bool const is_plain = c >= ' ' && c <= '~' && c != '"' && c != '\\';
        argument += is_plain ? std::string(1, c) : fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
    }
    return argument + '"';
}

std::string server_configuration(Settings const& settings, std::string const& password, std::string const& role_lines) {
    std::string text = "# clusterd writes this file at each start of the server. Changes to it are lost.\n"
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
