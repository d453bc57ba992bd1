// One connection to a PostgreSQL server through libpq, for the health check and the driver. No call waits past its deadline.
#pragma once

#include "clusterd/core/model/time.hpp"
#include "clusterd/platform/databases/postgres_library.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

struct PostgresRow {
    bool exists = false;
    std::vector<std::optional<std::string>> values;

    // It is empty for a null or a missing column.
    std::string text(std::size_t column) const { return column < values.size() ? values[column].value_or("") : std::string(); }
    bool is_true(std::size_t column) const { return text(column) == "t"; }
};

class PostgresSession {
public:
    // Each value is passed to libpq as a single parameter. None is parsed as a connection string.
    using Parameters = std::map<std::string, std::string>;
    using Cancelled = std::function<bool()>;  // It is asked ten times a second.

    struct Style {
        std::string (*error_line)(std::string_view) = nullptr;  // Makes an error's message from the text of libpq or the server.
        bool verbose = false;                                   // The text of a failed login contains the SQLSTATE.
        bool any_size = false;  // Rows are read one at a time, and the very first row is the result.
    };

    struct Failure {
        enum class Kind : std::uint8_t { local, unreachable, silent, library, server, copy };
        Kind kind = Kind::local;
        std::string text;  // It may have several lines, and any bytes.
        std::string sqlstate;
    };

    PostgresSession() = default;
    PostgresSession(PostgresSession const&) = delete;
    PostgresSession& operator=(PostgresSession const&) = delete;
    ~PostgresSession() { close(); }

    // Opens the socket, and returns at once.
    Result<Done> start(Parameters parameters, Style style);
    // `may_read` can examine the socket before libpq reads from it, and end the login.
    Result<Done> log_in(Instant deadline, std::function<bool(int socket)> const& may_read = {});
    void close();
    bool is_open() const { return connection_ != nullptr; }
    int backend_pid() const { return is_open() ? pq_->backend_pid(connection_) : 0; }
    std::string server_version() const;

    // Returns the first row of the last result that has one. Only an error in the statement leaves the connection open.
    Result<PostgresRow> query(std::string const& statement, Instant deadline, Cancelled const& cancelled = {});
    // The two halves of query().
    Result<Done> send(std::string const& statement);
    Result<PostgresRow> receive(Instant deadline, Cancelled const& cancelled = {});
    // True if receive() would not have to wait for the statement.
    bool has_answer();

    // The SCRAM verifier of a password, so that the password itself appears in no statement and no log.
    Result<std::string> verifier(std::string const& role, std::string const& password);

    // The details of the last error that a call has returned.
    Failure const& failure() const { return failure_; }

private:
    Error fail(Failure failure);
    Error close_with(Failure::Kind kind, std::string text);
    Error close_with_library_error();
    Result<Done> await_result(Instant deadline, Cancelled const& cancelled, bool amid_rows);
    Result<PostgresRow> read_results(Instant deadline, Cancelled const& cancelled, std::optional<Failure>& server_error);
    PostgresRow first_row_of(PGresult const& result) const;

    PostgresLibrary const* pq_ = nullptr;
    PGconn* connection_ = nullptr;
    Style style_;
    Failure failure_;
};

}  // namespace clusterd
