// The attributes of a <mariadb> resource, and the command lines and logins that follow from them.
#pragma once

#include "resources/replication/mariadb/session.hpp"
#include "resources/replication/server_process.hpp"

namespace clusterd::mariadb {

inline constexpr char const* replication_account = "clusterd_replication";
inline constexpr char const* binary_log_name = "clusterd-bin";
inline constexpr char const* pid_file_name = "clusterd-server.pid";  // A server that has crashed leaves it.
inline constexpr char const* backup_program = "mariadb-backup";
inline constexpr char const* work_directory_name = ".clusterd";

// Returns the path of one of MariaDB's programs.
Result<std::string> find_program(std::string const& name);

// The options of the server's own configuration files. The names have dashes instead of underscores.
using ServerOptions = std::map<std::string, std::string>;

struct Settings {
    explicit Settings(ResourceSpec const& spec);

    // These read the password file each time. If root needs a password, the local login uses the replication account.
    Login local_login() const;
    Result<std::string> password() const;
    Result<Login> peer_login() const;

    // The program, followed by the option that selects the configuration file.
    Result<std::vector<std::string>> command(std::string const& program) const;
    Result<ServerOptions> server_options() const;
    // Starts a read-only server that follows nobody. The caller adds the options for the network and the error log.
    Result<std::vector<std::string>> server_command(std::string const& directory) const;
    // The further options of the real server, which depend on its configuration files.
    std::vector<std::string> adjustments(ServerOptions const& options) const;
    // Whether the command line overrides this option of the configuration files.
    bool overrides(std::string const& name, std::string const& value) const;
    // A random server id. The two nodes draw from different halves of the range.
    std::uint32_t draw_server_id() const;
    bool was_drawn_by_peer(std::uint32_t server_id) const;

    std::string resource;
    std::string data;
    std::string config;  // If this is empty, the server reads its usual files.
    std::string socket;
    std::string listen;
    std::string user;
    std::string password_file;
    std::string serial_file;  // For Provenance, in clusterd's state directory.
    int port = 0;
    bool logs_rows = false;
    ReplicationSettings replication;
};

}  // namespace clusterd::mariadb
