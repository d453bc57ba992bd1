// What the steps do for each kind of server. Every function throws std::runtime_error if it fails.
#pragma once

#include "clusterd/features/databases/machine/programs.hpp"
#include "clusterd/platform/databases/redis_configuration.hpp"
#include "clusterd/wire/database_step.hpp"

namespace clusterd::machine {

DatabaseReply find_postgres_servers();
void stop_postgres(PackagedDatabase const& server);
void retire_postgres(PackagedDatabase const& server);
// Returns a note for the user, or an empty text.
std::string release_postgres(PackagedDatabase const& server);

DatabaseReply find_mariadb_server(std::string const& root_password);
// MySQL is only recognised, and never adopted.
DatabaseReply find_mysql_server();
// A call of the client that logs in as root, or with the password in `password_file` as clusterd's account.
std::optional<ToolCall> mariadb_administrator(PackagedDatabase const& server, std::string const& root_password,
                                              std::string const& password_file);
// A failure is only a note, because a dump can build the replica too.
DatabaseReply install_mariadb_backup();
void admit_to_mariadb(DatabaseRequest const& request);
void release_mariadb(DatabaseRequest const& request);

DatabaseReply find_redis_servers();
// Returns the client's output. A server that clusterd runs listens on all addresses. With a password file, the client logs in
// as clusterd's account.
std::string ask_redis_server(PackagedDatabase const& server, RedisConfiguration const& own, std::string command,
                             bool is_managed = false, std::string const& password_file = {});
void release_redis(PackagedDatabase const& server);

}  // namespace clusterd::machine
