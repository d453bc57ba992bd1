#include "clusterd/platform/databases/postgres_session.hpp"

#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <poll.h>
#include <algorithm>
#include <memory>
#include <utility>

namespace clusterd {
namespace {

constexpr char const* postgres_is_silent = "the server did not respond in time";
constexpr char const* postgres_is_lost = "the connection to the server was lost";

}  // namespace

Result<Done> PostgresSession::start(Parameters parameters, Style style) {
    close();
    style_ = style;
    auto const& library = load_libpq();
    if (!library) return close_with(Failure::Kind::local, library.error());
    pq_ = &*library;
    // This path cannot exist. It replaces ~/.pgpass.
    parameters.insert({{"passfile", "/dev/null/none"}, {"gssencmode", "disable"}});
    std::vector<char const*> keywords;
    std::vector<char const*> values;
    for (auto const& [keyword, value] : parameters) {
        keywords.push_back(keyword.c_str());
        values.push_back(value.c_str());
    }
    keywords.push_back(nullptr);
    values.push_back(nullptr);
    connection_ = pq_->connect_start(keywords.data(), values.data(), /*expand_dbname=*/0);
    if (connection_ == nullptr) return close_with(Failure::Kind::local, "out of memory");
    if (style.verbose) pq_->set_error_verbosity(connection_, PQERRORS_VERBOSE);
    pq_->set_notice_processor(connection_, [](void* /*argument*/, char const* /*notice*/) {}, nullptr);
    return Done{};
}

Result<Done> PostgresSession::log_in(Instant deadline, std::function<bool(int)> const& may_read) {
    if (!is_open()) return close_with(Failure::Kind::local, postgres_is_lost);
    auto step = pq_->status(connection_) == CONNECTION_BAD ? PGRES_POLLING_FAILED : PGRES_POLLING_WRITING;
    for (; step != PGRES_POLLING_OK; step = pq_->connect_poll(connection_)) {
        if (step == PGRES_POLLING_FAILED) return close_with_library_error();
        bool const reading = step == PGRES_POLLING_READING;
        if (!wait_for(pq_->socket(connection_), reading ? POLLIN : POLLOUT, deadline))
            return close_with(reading ? Failure::Kind::silent : Failure::Kind::unreachable, postgres_is_silent);
        if (reading && may_read && !may_read(pq_->socket(connection_)))
            return close_with(Failure::Kind::local, "the login was cancelled");
    }
    if (pq_->set_nonblocking(connection_, 1) != 0) return close_with_library_error();
    return Done{};
}

void PostgresSession::close() {
    if (connection_ != nullptr) pq_->finish(std::exchange(connection_, nullptr));
}

std::string PostgresSession::server_version() const {
    char const* const reported = is_open() ? pq_->parameter_status(connection_, "server_version") : nullptr;
    std::string const version = reported != nullptr ? reported : "";
    return version.substr(0, version.find(' '));
}

Error PostgresSession::fail(Failure failure) {
    failure_ = std::move(failure);
    return Error{style_.error_line != nullptr ? style_.error_line(failure_.text) : failure_.text};
}

Error PostgresSession::close_with(Failure::Kind kind, std::string text) {
    close();
    return fail({kind, std::move(text), {}});
}

Error PostgresSession::close_with_library_error() {
    return close_with(Failure::Kind::library, pq_->error_message(connection_));
}

Result<PostgresRow> PostgresSession::query(std::string const& statement, Instant deadline, Cancelled const& cancelled) {
    if (auto const sent = send(statement); !sent) return sent.failure();
    return receive(deadline, cancelled);
}

Result<Done> PostgresSession::send(std::string const& statement) {
    if (!is_open()) return close_with(Failure::Kind::local, postgres_is_lost);
    if (pq_->send_query(connection_, statement.c_str()) == 0) return close_with_library_error();
    if (style_.any_size) pq_->set_single_row_mode(connection_);
    return Done{};
}

bool PostgresSession::has_answer() {
    return !is_open() || pq_->consume_input(connection_) == 0 || pq_->is_busy(connection_) == 0;
}

// Sends the rest of the query, and reads until libpq can return a result without blocking.
Result<Done> PostgresSession::await_result(Instant deadline, Cancelled const& cancelled, bool amid_rows) {
    if (!is_open()) return close_with(Failure::Kind::local, postgres_is_lost);
    while (pq_->is_busy(connection_) != 0) {
        int const unsent = pq_->flush(connection_);
        if (unsent < 0) return close_with_library_error();
        if (cancelled && cancelled()) return close_with(Failure::Kind::local, "the statement was cancelled");
        // A server that never stops sending keeps the socket readable, so waiting alone does not enforce the deadline.
        if (amid_rows && boot_now() > deadline) return close_with(Failure::Kind::silent, postgres_is_silent);
        Instant const until = cancelled ? std::min(deadline, boot_now() + std::chrono::milliseconds(100)) : deadline;
        bool const ready = wait_for(pq_->socket(connection_), unsent > 0 ? POLLIN | POLLOUT : POLLIN, until);
        if (!ready && until == deadline) return close_with(Failure::Kind::silent, postgres_is_silent);
        if (pq_->consume_input(connection_) == 0) return close_with_library_error();
    }
    return Done{};
}

PostgresRow PostgresSession::first_row_of(PGresult const& result) const {
    PostgresRow row{.exists = true, .values = {}};
    for (int column = 0; column < pq_->field_count(&result); ++column) {
        auto& value = row.values.emplace_back();
        if (pq_->is_null(&result, 0, column) == 0) value = pq_->get_value(&result, 0, column);
    }
    return row;
}

Result<PostgresRow> PostgresSession::read_results(Instant deadline, Cancelled const& cancelled,
                                                  std::optional<Failure>& server_error) {
    for (PostgresRow row;;) {
        bool const amid_rows = style_.any_size && row.exists;
        if (auto const arrived = await_result(deadline, cancelled, amid_rows); !arrived) return arrived.failure();
        std::unique_ptr<PGresult, decltype(&::PQclear)> const result(pq_->get_result(connection_), pq_->clear);
        if (!result) return row;
        ExecStatusType const status = pq_->result_status(result.get());
        if (status == PGRES_COPY_IN || status == PGRES_COPY_OUT || status == PGRES_COPY_BOTH)
            return close_with(Failure::Kind::copy, "COPY is not supported");
        if (!amid_rows && pq_->row_count(result.get()) > 0) row = first_row_of(*result);
        if (status != PGRES_FATAL_ERROR) continue;
        char const* const sqlstate = pq_->result_error_field(result.get(), PG_DIAG_SQLSTATE);
        char const* const message = pq_->result_error_field(result.get(), PG_DIAG_MESSAGE_PRIMARY);
        if (sqlstate == nullptr || message == nullptr) return close_with_library_error();
        if (!server_error) server_error = Failure{Failure::Kind::server, message, sqlstate};
    }
}

// The server's error also explains a loss of the connection that follows it.
Result<PostgresRow> PostgresSession::receive(Instant deadline, Cancelled const& cancelled) {
    std::optional<Failure> server_error;
    auto row = read_results(deadline, cancelled, server_error);
    if (server_error) return fail(*server_error);
    return row;
}

Result<std::string> PostgresSession::verifier(std::string const& role, std::string const& password) {
    if (!is_open()) return close_with(Failure::Kind::local, postgres_is_lost);
    std::unique_ptr<char, decltype(&::PQfreemem)> const text(
        pq_->encrypt_password(connection_, password.c_str(), role.c_str(), "scram-sha-256"), pq_->free_memory);
    if (!text) return close_with_library_error();
    return std::string(text.get());
}

}  // namespace clusterd
