// Asks systemd for the units that start PostgreSQL on a data directory, as those of Red Hat's and PostgreSQL's own RPM packages do.
#pragma once

#include <string>
#include <vector>

namespace clusterd::machine {

struct PostgresUnit {
    std::string name, data, programs, user;
    std::string port;          // From PGPORT, or empty.
    bool has_options = false;  // Its command line has settings that the data directory does not have.
};

// The units of Debian's clusters are not among them.
std::vector<PostgresUnit> postgres_units();

}  // namespace clusterd::machine
