// What must be true on a node before its Redis server can start. Nothing here changes the machine.
#pragma once

#include "resources/replication/redis/settings.hpp"

#include <sys/types.h>
#include <optional>
#include <string>

namespace clusterd::redis {

struct Account {
    uid_t user = 0;
    gid_t group = 0;
};
std::optional<Account> server_account(Settings const& settings);

struct Obstacle {
    std::string problem;
    std::string next_step;
};
// Checks the program, the user, the data directory and the configuration file.
std::optional<Obstacle> installation_obstacle(Settings const& settings);
// The process of a Redis server that has both the resource's data directory and its port, or 0.
int server_in_place_of(Settings const& settings);
// Whether any Redis process works in the data directory, such as a child that still saves for a dead server.
bool directory_is_in_use(Settings const& settings);
// Looks for another server on the port or in the data directory. Call it only while the resource's own server is stopped.
std::optional<Obstacle> rival_obstacle(Settings const& settings);

}  // namespace clusterd::redis
