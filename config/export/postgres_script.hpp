// The shell script with which an administrator hands a `postgres` resource's servers to Pacemaker's agent pgsql.
#pragma once

#include <string>

namespace clusterd::exporting {

// The script and the agent pass these values to shells, so each value must satisfy is_plain_shell_word().
struct PostgresSetup {
    std::string id;       // This is the id of the primitive.
    std::string cluster;  // This is Debian's VERSION/NAME, or empty.
    std::string data;
    std::string configuration;  // This directory has postgresql.conf and pg_hba.conf.
    std::string programs;
    std::string user;
    std::string port;
    std::string password_file;
    std::string address;  // The replicas reach the primary at this virtual IP address.

    // The agent keeps its files here, and the script stores the replicas' password here.
    std::string agent_directory() const { return data + ".pacemaker"; }
};

bool is_plain_shell_word(std::string const& text);

std::string postgres_script(PostgresSetup const& setup);

}  // namespace clusterd::exporting
