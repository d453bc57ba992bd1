// The attributes of a <redis> resource, and the configuration file that clusterd starts its server with.
#pragma once

#include "config/resource_types/redis_slots.hpp"
#include "resources/replication/redis/config_text.hpp"
#include "resources/replication/server_process.hpp"

#include <string>
#include <vector>

namespace clusterd::redis {

// A Redis replica reconnects by itself, and then takes whatever data it is given, even none. So the setting `masteruser` names an
// account that does not exist, except while clusterd makes the connection.
inline constexpr char const* blocked_replication_user = "clusterd-not-following";
inline constexpr char const* replication_user = "default";

struct Settings {
    explicit Settings(ResourceSpec const& resource);

    // The first line of the password file. It is empty if the resource has no such file.
    [[nodiscard]] Result<std::string> read_password() const;
    // A setting of the administrator's file, for the times when there is no server to ask.
    [[nodiscard]] std::string configured(std::string const& setting, std::string fallback) const;

    std::string name;
    std::string data;
    int port = 0;
    std::string config;
    std::string password_file;
    std::string program;
    std::string user;  // It is empty if the server runs as clusterd's own user.
    ReplicationSettings replication;
    std::optional<RedisSlots> slots;  // Only a shard of a Redis Cluster has slots.
    std::vector<int> cluster_ports;   // The ports of all shards.
};

// The last line for a setting wins. So the order is: clusterd's defaults, the administrator's file, and what clusterd relies on.
std::string server_configuration(Settings const& settings, std::string const& password, std::string const& role_lines);

}  // namespace clusterd::redis
