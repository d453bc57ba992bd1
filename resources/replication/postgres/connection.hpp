// A lasting connection to a PostgreSQL server through libpq. No call waits past its deadline.
#pragma once

#include "clusterd/core/model/time.hpp"
#include "clusterd/platform/databases/postgres_library.hpp"
#include "resources/replication/postgres/account.hpp"

#include <functional>
#include <map>
#include <string>
#include <vector>

namespace clusterd::postgres {

// The first row of the last result that has one. A null is an empty string.
class Row {
public:
    Row() = default;
    explicit Row(std::vector<std::string> values) : values_(std::move(values)) {}
    std::string text(std::size_t column) const { return column < values_.size() ? values_[column] : std::string(); }
    bool is_true(std::size_t column) const { return text(column) == "t"; }

private:
    std::vector<std::string> values_;
};

class Connection {
public:
    using Parameters = std::map<std::string, std::string>;
    using Cancelled = std::function<bool()>;  // It is asked ten times a second.

    Connection() = default;
    Connection(Connection const&) = delete;
    Connection& operator=(Connection const&) = delete;
    ~Connection() { close(); }

    // With `local_user`, the server sees that user at the other end of its Unix socket.
    Result<Done> open(Parameters parameters, Account const* local_user, Instant deadline);
    void close();
    bool is_open() const { return connection_ != nullptr; }
    int backend_pid() const { return is_open() ? pq_->backend_pid(connection_) : 0; }

    // A timeout or a broken connection closes the connection. An error in the statement does not.
    Result<Row> query(std::string const& statement, Instant deadline, Cancelled const& cancelled = {});
    // The two halves of query().
    Result<Done> send(std::string const& statement);
    Result<Row> receive(Instant deadline, Cancelled const& cancelled = {});
    // True if receive() would not have to wait for the statement.
    bool has_answer();

    // The SCRAM verifier of a password, so that the password itself appears in no statement and no log.
    Result<std::string> verifier(std::string const& role, std::string const& password);

private:
    Error close_with(std::string message);
    Error close_with_library_error();
    Result<Done> await_result(Instant deadline, Cancelled const& cancelled);

    PostgresLibrary const* pq_ = nullptr;
    PGconn* connection_ = nullptr;
};

// Sleeps for a few milliseconds between two polls. It returns false if the deadline has passed.
bool pause_before(Instant deadline);

}  // namespace clusterd::postgres
