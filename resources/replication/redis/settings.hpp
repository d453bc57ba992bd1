// The attributes of a <redis> resource, and the configuration file that clusterd starts its server with.
#pragma once

#include "clusterd/platform/databases/redis_configuration.hpp"
#include "config/resource_types/redis_slots.hpp"
#include "resources/replication/redis/config_text.hpp"
#include "resources/replication/server_process.hpp"

#include <string>
#include <vector>

namespace clusterd::redis {

// A Redis replica reconnects by itself, and then takes whatever data it is given, even none. So the setting `masteruser` names an
// account that does not exist, except while clusterd makes the connection.
inline constexpr char const* blocked_replication_user = "clusterd-not-following";
// The ACL user of clusterd and of the replica. It exists if the resource has a password file.
inline constexpr char const* own_account = "clusterd_replication";

inline constexpr char const* configuration_file = "clusterd.conf";
// It takes the changes of CONFIG REWRITE if the server has no other configuration.
inline constexpr char const* saved_settings_file = "clusterd-saved.conf";
inline constexpr std::size_t longest_configuration = 1U << 20;
// Version 0.2.0 begins the file with another line.
inline constexpr char const* configuration_heading = "# Written by clusterd at each start of the server. Changes are lost.\n";

struct Login {
    std::string user = "default";
    std::string password = {};
};

// The file that a setting names, or an empty string.
std::string path_in(RedisConfiguration const& configuration, std::string const& name);

struct Settings {
    explicit Settings(ResourceSpec const& resource);

    // The first line of the password file. Without that file, it is the server's own `requirepass`, which may be empty.
    [[nodiscard]] Result<std::string> read_password() const;
    [[nodiscard]] bool sets_client_password() const { return !password_file.empty() && !password_is_private; }
    // The logins to try. A server that this version has not started may know only the user `default`.
    [[nodiscard]] Result<std::vector<Login>> logins() const;
    // The rules begin with the password's hash. They are empty if there is no such account.
    [[nodiscard]] std::string own_account_rules() const;
    // Whether the resource's port is the 'tls-port' of this configuration, or was so at the server's last start.
    [[nodiscard]] bool needs_tls(RedisConfiguration const& configuration) const;
    [[nodiscard]] bool runs_with_tls() const;
    // The file that the attribute `config` names, or else the installed one.
    [[nodiscard]] Result<RedisConfiguration> own_configuration() const;
    // The installed configuration for this data directory, preferably with this port. It is empty if there is none.
    [[nodiscard]] RedisConfiguration installed_configuration() const;
    [[nodiscard]] bool has_directory_of(RedisConfiguration const& configuration) const;
    // A server that version 0.2.0 ran without a configuration is not given the installed one, which might load other data files.
    [[nodiscard]] bool stays_without_configuration() const;

    std::string name;
    std::string data;
    int port = 0;
    std::string config;
    std::string password_file;
    bool password_is_private = false;
    bool is_foreign = false;  // The server was started with its own configuration, and not by clusterd.
    std::string program;
    std::string user;  // It is empty if the server runs as clusterd's own user.
    ReplicationSettings replication;
    std::optional<RedisSlots> slots;  // Only a shard of a Redis Cluster has slots.
    std::vector<int> cluster_ports;   // The ports of all shards.
};

// The last line for a setting wins. So the order is: clusterd's defaults, the administrator's file, and what clusterd relies on.
std::string server_configuration(Settings const& settings, RedisConfiguration const& own, std::string const& password,
                                 std::string const& role_lines);

}  // namespace clusterd::redis
