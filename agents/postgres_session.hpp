// One connection to a PostgreSQL server through libpq. No call waits for the server past the deadline.
#pragma once

#include "clusterd/core/model/time.hpp"
#include "clusterd/platform/databases/postgres_library.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace clusterd {

// Each value is passed to libpq as a single parameter. None is parsed as a connection string.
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

class PostgresSession {
public:
    PostgresSession(PostgresLibrary const& library, Instant deadline);

    // Connects and logs in, by trust or SCRAM only.
    std::optional<PostgresProblem> log_in(PostgresParameters const& parameters);
    // Runs the statements and discards all of their results except the first value. It requires a successful login.
    std::optional<PostgresProblem> run(std::string const& statements);

    // True if the server has asked for authentication or has accepted the user without it.
    bool authentication_began() const { return authentication_began_; }
    std::optional<std::string> const& first_value() const { return first_value_; }
    std::string server_version() const;

private:
    enum class Scram : std::uint8_t { unused, started, completed };

    void start_connecting(PostgresParameters const& parameters);
    std::optional<PostgresProblem> screen_next_message(bool has_password);
    PostgresProblem login_problem() const;
    std::optional<PostgresProblem> await_result();
    PostgresProblem library_problem() const;
    std::string first_value_of(PGresult const& row) const;
    PostgresProblem error_of(PGresult const& result) const;
    int socket() const { return pq_.socket(connection_.get()); }

    PostgresLibrary const& pq_;
    Instant deadline_;
    std::unique_ptr<PGconn, decltype(&::PQfinish)> connection_;
    bool server_responded_ = false;
    bool authentication_began_ = false;
    Scram scram_ = Scram::unused;
    std::optional<std::string> first_value_;
};

}  // namespace clusterd
