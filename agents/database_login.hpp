// The server and the account of a database check (redis, postgres, mariadb).
#pragma once

#include "clusterd/core/model/report.hpp"
#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/spec.hpp"
#include "clusterd/platform/net/connection.hpp"

#include <string>

namespace clusterd {

struct DatabaseLogin {
    DatabaseLogin(HealthSpec const& health, int default_port);

    // The first line of the password file, or an empty string if no file is configured. Each call reads the file again.
    Result<std::string> read_password() const;
    // A result whose message begins with the server's address and port.
    CheckOutcome outcome(Health result, std::string const& text) const;

    std::string address;
    int port = 0;
    Endpoint server;
    std::string user;
    std::string password_file;
    std::string database;
    std::string query;
};

}  // namespace clusterd
