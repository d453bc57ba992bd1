#include "resources/replication/postgres/connection.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/postgres/formats.hpp"

#include <optional>
#include <thread>

namespace clusterd::postgres {
namespace {

// These override whatever an administrator has set for the server, the database or the role.
constexpr char const* session_options =
    "-c search_path=pg_catalog -c synchronous_commit=local -c statement_timeout=0 -c lock_timeout=0 -c idle_session_timeout=0 "
    "-c default_transaction_read_only=off -c default_transaction_isolation=read\\ committed -c jit=off "
    "-c idle_in_transaction_session_timeout=0 ";

}  // namespace

Result<Done> open_session(PostgresSession& session, PostgresSession::Parameters parameters, Account const* local_user,
                          Instant deadline, bool verbose) {
    if (auto const& library = load_libpq(); !library) return library.failure();
    parameters["options"].insert(0, session_options);
    parameters.emplace("dbname", "postgres");
    std::optional<ActingAs> acting;
    if (local_user != nullptr) acting.emplace(*local_user);
    auto const started = session.start(std::move(parameters), {.error_line = failure_in, .verbose = verbose});
    acting.reset();
    return started ? session.log_in(deadline) : started;
}

bool pause_before(Instant deadline) {
    std::this_thread::sleep_for(std::chrono::milliseconds(3));
    return ms_left(deadline) > 0;
}

}  // namespace clusterd::postgres
