// What the steps do for each kind of server. Every function throws std::runtime_error if it fails.
#pragma once

#include "clusterd/wire/database_step.hpp"

namespace clusterd::machine {

DatabaseReply find_postgres_servers();
void stop_postgres(PackagedDatabase const& server);
void retire_postgres(PackagedDatabase const& server);
// Returns a note for the user, or an empty text.
std::string release_postgres(PackagedDatabase const& server);

DatabaseReply find_mariadb_server(std::string const& root_password);
// A failure is only a note, because a dump can build the replica too.
DatabaseReply install_mariadb_backup();
void admit_to_mariadb(DatabaseRequest const& request);
void release_mariadb(DatabaseRequest const& request);

DatabaseReply find_redis_servers();
void release_redis(PackagedDatabase const& server);

}  // namespace clusterd::machine
