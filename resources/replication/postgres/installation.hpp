// Where the programs, the configuration and the data of one <postgres> resource are on this node.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "resources/replication/postgres/data_directory.hpp"
#include "resources/replication/server_process.hpp"

namespace clusterd::postgres {

inline constexpr char const* replication_role = "clusterd_replication";
inline constexpr char const* rewind_application = "clusterd-rewind";

struct Installation {
    std::string resource;
    ReplicationSettings pair;
    int port = 0;
    int slot_limit_mib = 0;
    std::string password_file;
    std::string cluster;        // Debian's VERSION/NAME, or empty.
    std::string configuration;  // The directory of Debian's postgresql.conf, or empty.
    std::string programs;       // It is empty if they were not found.
    DataDirectory data;
    DataDirectory work;  // DATA.clusterd, for the password file, the log and a rebuild.

    std::string program(std::string const& name) const { return programs + "/" + name; }
    // The major version of the data, or 0.
    std::uint64_t version() const;
    std::string log_file() const;
    // The arguments that make `postgres` use this resource's configuration with the data in `directory`.
    std::vector<std::string> server_arguments(DataDirectory const& directory) const;

    Result<std::string> password() const;
    // Writes the password where the server and the tools read it.
    Result<Done> store_password() const;
    // A connection string for the peer's server. It contains no secret.
    std::string peer_connection(std::string const& application) const;
};

// It fails if the data directory cannot be used.
Result<Installation> find_installation(ResourceSpec const& resource);

// Looks for what would prevent a start, or make it unsafe. It changes nothing.
Result<Done> check_installation(Installation const& installation);

Result<Done> create_work_directory(Installation const& installation);

}  // namespace clusterd::postgres
