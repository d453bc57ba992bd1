#include "resources/replication/redis/settings.hpp"

#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/secret_file.hpp"
#include "config/attributes.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sodium.h>

#include <array>
#include <filesystem>
#include <sstream>

namespace clusterd::redis {

constexpr char const* no_configuration_line = "# This server includes a file only if the attribute 'config' names one.\n";
constexpr char const* tls_port_line = "# The resource's port uses TLS.\n";

std::string path_in(RedisConfiguration const& configuration, std::string const& name) {
    std::string const path = configuration.value(name);
    return path.empty() ? path : (std::filesystem::path("/") / configuration.value("dir") / path).string();
}

Settings::Settings(ResourceSpec const& resource) : name(resource.name), replication(replication_settings(resource)) {
    Attributes const given(resource.attributes);
    data = given.text("data");
    port = given.number("port", 6379);
    config = given.text("config");
    password_file = given.text("password-file");
    password_is_private = given.text("password-for") == "clusterd";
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

Result<std::vector<Login>> Settings::logins() const {
    auto const password = read_password();
    if (!password) return password.failure();
    Login usual{.password = *password};
    if (password_file.empty()) return std::vector{usual};
    if (password_is_private)
        if (auto const own = own_configuration()) usual.password = own->value("requirepass");
    return std::vector{Login{own_account, *password}, usual};
}

std::string Settings::own_account_rules() const {
    if (password_file.empty()) return {};
    auto const password = read_password();
    if (!password) return {};
    std::array<unsigned char, crypto_hash_sha256_BYTES> hash{};
    crypto_hash_sha256(hash.data(), reinterpret_cast<unsigned char const*>(password->data()), password->size());
    return fmt::format("#{:02x} on ~* &* +@all", fmt::join(hash, ""));
}

bool Settings::needs_tls(RedisConfiguration const& configuration) const {
    return !slots && configuration.value("tls-port") == std::to_string(port);
}

bool Settings::runs_with_tls() const {
    if (auto const last = os::read_file(data + "/" + configuration_file, longest_configuration); last && !is_foreign)
        return last->find(tls_port_line) != std::string::npos;
    auto const own = own_configuration();
    return own && needs_tls(*own);
}

bool Settings::has_directory_of(RedisConfiguration const& configuration) const {
    std::error_code error;
    return std::filesystem::equivalent(configuration.value("dir"), data, error);
}

RedisConfiguration Settings::installed_configuration() const {
    RedisConfiguration found;
    for (RedisConfiguration const& installed : installed_redis_configurations()) {
        if (!has_directory_of(installed)) continue;
        if (installed.value("port", "6379") == std::to_string(port) || needs_tls(installed)) return installed;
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
    RedisConfiguration installed = stays_without_configuration() ? RedisConfiguration{} : installed_configuration();
    std::string const saved = data + "/" + saved_settings_file;
    if (installed.path.empty() && access(saved.c_str(), F_OK) == 0) return read_redis_configuration(saved);
    return installed;
}

std::string server_configuration(Settings const& settings, RedisConfiguration const& own, std::string const& password,
                                 std::string const& role_lines) {
    std::string text = std::string(configuration_heading) + "repl-backlog-size 16mb\nshutdown-on-sigterm save now\n";
    if (settings.config.empty() && settings.stays_without_configuration()) text += no_configuration_line;
    if (!own.path.empty()) text += "include " + config_argument(own.path) + "\n";
    if (settings.needs_tls(own)) {
        text += std::string(tls_port_line) + "tls-replication yes\n";
        if (own.value("port", "6379") == own.value("tls-port")) text += "port 0\n";
    } else {
        text += fmt::format("port {}\n{}", settings.port, own.is_on("tls-replication") ? "tls-replication no\n" : "");
    }
    text += fmt::format(R"(daemonize no
supervised no
dir {data}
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
    if (settings.sets_client_password()) text += "requirepass " + config_argument(password) + "\n";
    if (std::string const rules = settings.own_account_rules(); !rules.empty() && own.value("aclfile").empty())
        text += fmt::format("user {} {}\n", own_account, rules);
    return text + role_lines;
}

}  // namespace clusterd::redis
