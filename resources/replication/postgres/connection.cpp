#include "resources/replication/postgres/connection.hpp"

#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/postgres/formats.hpp"

#include <poll.h>
#include <memory>
#include <optional>
#include <thread>

namespace clusterd::postgres {
namespace {

// These override whatever an administrator has set for the server, the database or the role.
constexpr char const* session_options =
    "-c search_path=pg_catalog -c synchronous_commit=local -c statement_timeout=0 -c lock_timeout=0 -c idle_session_timeout=0 "
    "-c default_transaction_read_only=off -c default_transaction_isolation=read\\ committed -c jit=off "
    "-c idle_in_transaction_session_timeout=0 ";

constexpr char const* no_response = "the server did not respond in time";

}  // namespace

Result<Done> Connection::open(Parameters parameters, Account const* local_user, Instant deadline) {
    close();
    auto const& library = load_libpq();
    if (!library) return library.failure();
    pq_ = &*library;
    parameters["options"].insert(0, session_options);
    parameters.insert({{"dbname", "postgres"}, {"passfile", "/dev/null/none"}, {"gssencmode", "disable"}});
    std::vector<char const*> keywords;
    std::vector<char const*> values;
    for (auto const& [keyword, value] : parameters) {
        keywords.push_back(keyword.c_str());
        values.push_back(value.c_str());
    }
    keywords.push_back(nullptr);
    values.push_back(nullptr);
    {
        std::optional<ActingAs> acting;
        if (local_user != nullptr) acting.emplace(*local_user);
        connection_ = pq_->connect_start(keywords.data(), values.data(), /*expand_dbname=*/0);
    }
    if (connection_ == nullptr) return Error{"out of memory"};
    pq_->set_notice_processor(connection_, [](void* /*argument*/, char const* /*notice*/) {}, nullptr);
    auto step = pq_->status(connection_) == CONNECTION_BAD ? PGRES_POLLING_FAILED : PGRES_POLLING_WRITING;
    for (; step != PGRES_POLLING_OK; step = pq_->connect_poll(connection_)) {
        if (step == PGRES_POLLING_FAILED) return close_with_library_error();
        if (!wait_for(pq_->socket(connection_), step == PGRES_POLLING_READING ? POLLIN : POLLOUT, deadline))
            return close_with(no_response);
    }
    if (pq_->set_nonblocking(connection_, 1) != 0) return close_with_library_error();
    return Done{};
}

void Connection::close() {
    if (connection_ != nullptr) pq_->finish(std::exchange(connection_, nullptr));
}

Error Connection::close_with(std::string message) {
    close();
    return Error{std::move(message)};
}

Error Connection::close_with_library_error() {
    return close_with(failure_in(pq_->error_message(connection_)));
}

Result<Row> Connection::query(std::string const& statement, Instant deadline, Cancelled const& cancelled) {
    if (auto const sent = send(statement); !sent) return sent.failure();
    return receive(deadline, cancelled);
}

Result<Done> Connection::send(std::string const& statement) {
    if (!is_open()) return Error{"the connection to the server was lost"};
    if (pq_->send_query(connection_, statement.c_str()) == 0) return close_with_library_error();
    return Done{};
}

bool Connection::has_answer() {
    return !is_open() || pq_->consume_input(connection_) == 0 || pq_->is_busy(connection_) == 0;
}

Result<Done> Connection::await_result(Instant deadline, Cancelled const& cancelled) {
    if (!is_open()) return Error{"the connection to the server was lost"};
    while (pq_->is_busy(connection_) != 0) {
        int const unsent = pq_->flush(connection_);
        if (unsent < 0) return close_with_library_error();
        if (cancelled && cancelled()) return close_with("the statement was cancelled");
        Instant const until = cancelled ? std::min(deadline, boot_now() + std::chrono::milliseconds(100)) : deadline;
        if (!wait_for(pq_->socket(connection_), unsent > 0 ? POLLIN | POLLOUT : POLLIN, until) && until == deadline)
            return close_with(no_response);
        if (pq_->consume_input(connection_) == 0) return close_with_library_error();
    }
    return Done{};
}

Result<Row> Connection::receive(Instant deadline, Cancelled const& cancelled) {
    std::vector<std::string> values;
    std::optional<Error> error;
    for (;;) {
        if (auto const arrived = await_result(deadline, cancelled); !arrived) return error.value_or(arrived.failure());
        std::unique_ptr<PGresult, decltype(&::PQclear)> const result(pq_->get_result(connection_), pq_->clear);
        if (!result) break;
        if (pq_->result_status(result.get()) == PGRES_FATAL_ERROR) {
            char const* const message = pq_->result_error_field(result.get(), PG_DIAG_MESSAGE_PRIMARY);
            if (message == nullptr) return close_with_library_error();
            error = Error{failure_in(message)};
        }
        if (pq_->row_count(result.get()) == 0) continue;
        values.clear();
        for (int column = 0; column < pq_->field_count(result.get()); ++column)
            values.emplace_back(pq_->get_value(result.get(), 0, column));
    }
    if (error) return *error;
    return Row(std::move(values));
}

Result<std::string> Connection::verifier(std::string const& role, std::string const& password) {
    if (!is_open()) return Error{"the connection to the server was lost"};
    std::unique_ptr<char, decltype(&::PQfreemem)> const text(
        pq_->encrypt_password(connection_, password.c_str(), role.c_str(), "scram-sha-256"), pq_->free_memory);
    if (!text) return close_with_library_error();
    return std::string(text.get());
}

bool pause_before(Instant deadline) {
    std::this_thread::sleep_for(std::chrono::milliseconds(3));
    return ms_left(deadline) > 0;
}

}  // namespace clusterd::postgres
