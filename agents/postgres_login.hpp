// The health check's login to PostgreSQL: which authentication it allows, and what each failure means.
#pragma once

#include "clusterd/core/model/time.hpp"
#include "clusterd/platform/databases/postgres_session.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace clusterd {

struct PostgresParameters {
    std::string address;
    int port = 0;
    std::string user;
    std::string database;
    std::string password;
    std::string options;  // Command-line options for the server process.
};

struct PostgresProblem {
    enum class Kind : std::uint8_t {
        no_service,      // The server is unreachable, is silent or is not PostgreSQL.
        server_error,    // The server sent an error, which has an SQLSTATE.
        needs_password,  // The server asks for a password, and there is none.
        cannot_check,    // The cause is this node, the authentication or the query, not the server's health.
    };
    Kind kind = Kind::no_service;
    std::string message;
    std::string sqlstate = {};
};

// Explains the session's last error.
PostgresProblem problem_of(PostgresSession const& session);

class PostgresLogin {
public:
    PostgresLogin(PostgresLibrary const& library, Instant deadline) : pq_(library), deadline_(deadline) {}

    // Connects and logs in, by trust or SCRAM only.
    std::optional<PostgresProblem> log_in(PostgresSession& session, PostgresParameters const& parameters);
    // True if the server has asked for authentication or has accepted the user without it.
    bool authentication_began() const { return authentication_began_; }

private:
    enum class Scram : std::uint8_t { unused, started, completed };

    std::optional<PostgresProblem> screen_next_message(int socket, bool has_password);
    PostgresProblem login_problem(PostgresSession const& session) const;

    PostgresLibrary const& pq_;
    Instant deadline_;
    bool server_responded_ = false;
    bool authentication_began_ = false;
    Scram scram_ = Scram::unused;
};

}  // namespace clusterd
