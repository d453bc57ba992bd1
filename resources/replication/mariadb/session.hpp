// One connection to a MariaDB server. Every call has a deadline, and the connection is never reopened implicitly.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/time.hpp"

#include <atomic>
#include <functional>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

struct st_mysql;

namespace clusterd::mariadb {

// The values by column name. NULL is the empty string.
using Row = std::map<std::string, std::string>;
using Rows = std::vector<Row>;
// The bytes of each column, or nothing for NULL.
using RawRow = std::vector<std::optional<std::string_view>>;

struct Login {
    std::string socket = {};  // If this is empty, the connection uses TCP.
    std::string address = {};
    int port = 0;
    std::string user = "root";
    std::string password = {};
    std::string spare_user = {};  // It is tried if the server denies `user`.
    bool is_patient = false;      // The server may pause for long between the rows of a result.
};

// A string literal for SQL.
std::string literal(std::string_view text);
std::string sql_identifier(std::string const& name);
// Returns 0 for a column that is missing or is not a number. Use parse_number() where 0 would be a valid answer.
std::uint64_t number_in(Row const& row, std::string const& column);

class Session {
public:
    Session() = default;
    // A statement stops waiting for its response when `cancelled` becomes true.
    explicit Session(std::atomic<bool> const& cancelled) : cancelled_([&cancelled] { return cancelled.load(); }) {}
    explicit Session(std::function<bool()> cancelled) : cancelled_(std::move(cancelled)) {}
    Session(Session const&) = delete;
    Session& operator=(Session const&) = delete;
    ~Session() { close(); }

    // Gives up on a server that is silent for two seconds.
    Result<Done> open(Login const& login);
    // The login that was accepted.
    Login const& login() const { return login_; }
    void close();
    bool is_open() const { return connection_ != nullptr; }

    // A timeout closes the session, but the server may still execute the statement. Errors never contain the statement.
    Result<Rows> query(std::string const& statement, Instant deadline);
    // An empty result gives an empty row.
    Result<Row> first_row(std::string const& statement, Instant deadline);
    // Passes each row on as it arrives. It has no deadline, and any failure closes the session.
    Result<Done> stream(std::string const& statement, std::function<Result<Done>(RawRow const&)> const& take);
    // Stops at the first statement that fails.
    Result<Done> run(std::vector<std::string> const& statements, Instant deadline);

    // These describe the most recent failure.
    bool nobody_listens() const;
    bool server_is_silent() const;
    bool access_denied() const;
    bool lock_timed_out() const;
    bool was_interrupted() const;
    bool found_damage() const;

private:
    Result<Done> open_as(Login const& login, bool uses_tls);
    bool wait_for_response(Instant deadline) const;
    Error last_error();

    st_mysql* connection_ = nullptr;
    std::function<bool()> cancelled_;
    Login login_;
    unsigned error_number_ = 0;
};

}  // namespace clusterd::mariadb
