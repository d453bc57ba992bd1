// See postgres_session.hpp.
#include "agents/postgres_session.hpp"

#include "agents/text.hpp"
#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>
#include <array>
#include <cerrno>
#include <cstring>
#include <string_view>
#include <utility>
#include <vector>

namespace clusterd {
namespace {

using ProblemKind = PostgresProblem::Kind;

// The codes of PostgreSQL's authentication requests.
constexpr std::uint32_t request_none = 0;
constexpr std::uint32_t request_cleartext = 3;
constexpr std::uint32_t request_md5 = 5;
constexpr std::uint32_t request_gss = 7;
constexpr std::uint32_t request_sspi = 9;
constexpr std::uint32_t request_sasl = 10;
constexpr std::uint32_t request_sasl_continue = 11;
constexpr std::uint32_t request_sasl_final = 12;

constexpr int first_libpq_with_require_auth = 160000;
constexpr char const* postgres_timed_out = "connected, but no response in time";

std::string authentication_method_name(std::uint32_t request) {
    if (request == request_cleartext) return "password (clear text)";
    if (request == request_md5) return "md5";
    if (request == request_gss) return "gss";
    return request == request_sspi ? "sspi" : std::to_string(request);
}

// libpq has no function that returns the SQLSTATE of a failed login. Its verbose message contains "FATAL:  57P03: text".
std::optional<PostgresProblem> server_error_in(std::string_view message) {
    constexpr std::string_view separator = ":  ";
    constexpr std::size_t sqlstate_length = 5;
    std::size_t const start = message.find(separator);
    if (start == std::string_view::npos) return std::nullopt;
    message.remove_prefix(start + separator.size());
    if (message.find_first_not_of("0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ") != sqlstate_length) return std::nullopt;
    if (message[sqlstate_length] != ':') return std::nullopt;
    return PostgresProblem{ProblemKind::server_error, one_line(message.substr(sqlstate_length + 1), 200),
                           std::string(message.substr(0, sqlstate_length))};
}

// libpq reports a failed system call only as text.
bool names_local_error(std::string_view message) {
    for (int error = 1; error <= EHWPOISON; ++error)
        if (own_fault(error) && message.find(std::strerror(error)) != std::string_view::npos) return true;
    return false;
}

}  // namespace

PostgresSession::PostgresSession(PostgresLibrary const& library, Instant deadline)
    : pq_(library), deadline_(deadline), connection_(nullptr, library.finish) {}

void PostgresSession::start_connecting(PostgresParameters const& parameters) {
    std::vector<std::pair<char const*, std::string>> settings{
        {"hostaddr", parameters.address},  // Unlike `host`, this never causes a name lookup.
        {"port", std::to_string(parameters.port)},
        {"user", parameters.user},
        {"dbname", parameters.database},
        {"password", parameters.password},
        {"options", parameters.options},
        {"application_name", "clusterd"},
        {"passfile", "/dev/null/none"},  // This path cannot exist. It replaces ~/.pgpass.
        {"sslmode", "disable"},
        {"gssencmode", "disable"}};
    if (pq_.version() >= first_libpq_with_require_auth) settings.emplace_back("require_auth", "none,scram-sha-256");
    std::vector<char const*> keywords;
    std::vector<char const*> values;
    for (auto const& [keyword, value] : settings) {
        keywords.push_back(keyword);
        values.push_back(value.c_str());
    }
    keywords.push_back(nullptr);
    values.push_back(nullptr);
    connection_.reset(pq_.connect_start(keywords.data(), values.data(), /*expand_dbname=*/0));
}

std::optional<PostgresProblem> PostgresSession::log_in(PostgresParameters const& parameters) {
    start_connecting(parameters);
    if (!connection_) return PostgresProblem{ProblemKind::cannot_check, "the check cannot run: out of memory"};
    pq_.set_error_verbosity(connection_.get(), PQERRORS_VERBOSE);
    pq_.set_notice_processor(connection_.get(), [](void* /*argument*/, char const* /*notice*/) {}, nullptr);
    auto step = pq_.status(connection_.get()) == CONNECTION_BAD ? PGRES_POLLING_FAILED : PGRES_POLLING_WRITING;
    while (step != PGRES_POLLING_OK) {
        if (step == PGRES_POLLING_FAILED) return login_problem();
        bool const reading = step == PGRES_POLLING_READING;
        if (!wait_for(socket(), reading ? POLLIN : POLLOUT, deadline_))
            return PostgresProblem{ProblemKind::no_service, reading ? postgres_timed_out : "the connection attempt timed out"};
        if (auto problem = reading ? screen_next_message(!parameters.password.empty()) : std::nullopt) return problem;
        step = pq_.connect_poll(connection_.get());
    }
    if (scram_ == Scram::started)
        return PostgresProblem{ProblemKind::cannot_check,
                               "the server accepted the login, but did not prove its identity, as SCRAM requires. "
                               "Check that the address belongs to the intended server"};
    return std::nullopt;
}

// libpq before version 16 uses any authentication method that the server requests, even one that reveals the password or blocks
// on Kerberos. The request is therefore examined before libpq reads it. It is an 'R', a length and a code.
std::optional<PostgresProblem> PostgresSession::screen_next_message(bool has_password) {
    std::array<char, 9> head{};
    ssize_t const size = recv(socket(), head.data(), head.size(), MSG_PEEK | MSG_DONTWAIT);
    if (size == 0) return PostgresProblem{ProblemKind::no_service, "the server closed the connection"};
    if (size < 0 && errno != EAGAIN && errno != EINTR) return PostgresProblem{ProblemKind::no_service, std::strerror(errno)};
    server_responded_ = true;
    if (size != std::ssize(head) || head[0] != 'R' || head[1] != 0) return std::nullopt;
    std::uint32_t request = 0;
    std::memcpy(&request, &head[5], sizeof request);
    request = ntohl(request);
    authentication_began_ = true;
    if (request == request_none || request == request_sasl_continue) return std::nullopt;
    if (request != request_sasl && request != request_sasl_final)
        return PostgresProblem{ProblemKind::cannot_check, "the check does not support the authentication method " +
                                                              authentication_method_name(request) +
                                                              ". Set scram-sha-256 or trust for this user in pg_hba.conf"};
    if (!has_password) return PostgresProblem{ProblemKind::needs_password, {}};
    scram_ = request == request_sasl ? Scram::started : Scram::completed;
    return std::nullopt;
}

PostgresProblem PostgresSession::login_problem() const {
    std::string_view const message = pq_.error_message(connection_.get());
    // Newer versions of libpq give no reason if they cannot create the socket.
    if (message.empty()) return {ProblemKind::cannot_check, "the check cannot open a socket"};
    if (auto error = server_error_in(message)) return *error;
    PostgresProblem problem = library_problem();
    if (scram_ != Scram::unused) return {ProblemKind::cannot_check, "SCRAM authentication failed: " + problem.message};
    if (!server_responded_ && names_local_error(message)) problem.kind = ProblemKind::cannot_check;
    return problem;
}

PostgresProblem PostgresSession::library_problem() const {
    // The check's messages already name the server, so libpq's own introduction is dropped.
    constexpr std::string_view end_of_introduction = " failed: ";
    std::string_view message = pq_.error_message(connection_.get());
    std::size_t const end = message.find(end_of_introduction);
    if (message.starts_with("connection to server") && end != std::string_view::npos)
        message.remove_prefix(end + end_of_introduction.size());
    return {ProblemKind::no_service, one_line(message, 200)};
}

// Sends the rest of the query, and reads until libpq can return a result without blocking.
std::optional<PostgresProblem> PostgresSession::await_result() {
    while (pq_.is_busy(connection_.get()) != 0) {
        int const unsent = pq_.flush(connection_.get());
        if (unsent < 0) return library_problem();
        // A server that never stops sending keeps the socket readable, so waiting alone does not enforce the deadline.
        bool const overdue = first_value_ && boot_now() > deadline_;
        if (overdue || !wait_for(socket(), unsent > 0 ? POLLIN | POLLOUT : POLLIN, deadline_))
            return PostgresProblem{ProblemKind::no_service, postgres_timed_out};
        if (pq_.consume_input(connection_.get()) == 0) return library_problem();
    }
    return std::nullopt;
}

std::optional<PostgresProblem> PostgresSession::run(std::string const& statements) {
    if (pq_.set_nonblocking(connection_.get(), 1) != 0 || pq_.send_query(connection_.get(), statements.c_str()) == 0)
        return library_problem();
    pq_.set_single_row_mode(connection_.get());  // Otherwise libpq would hold all rows in memory.
    std::optional<PostgresProblem> error;
    for (;;) {
        if (auto problem = await_result()) return error ? error : problem;
        std::unique_ptr<PGresult, decltype(&::PQclear)> const result(pq_.get_result(connection_.get()), pq_.clear);
        if (!result) return error;
        ExecStatusType const status = pq_.result_status(result.get());
        if (status == PGRES_COPY_IN || status == PGRES_COPY_OUT || status == PGRES_COPY_BOTH)
            return PostgresProblem{ProblemKind::cannot_check, "the check does not support COPY as a query"};
        if (status == PGRES_SINGLE_TUPLE && !first_value_) first_value_ = first_value_of(*result);
        if (status == PGRES_FATAL_ERROR && !error) error = error_of(*result);
    }
}

std::string PostgresSession::first_value_of(PGresult const& row) const {
    if (pq_.field_count(&row) == 0) return {};
    return pq_.is_null(&row, 0, 0) != 0 ? "null" : pq_.get_value(&row, 0, 0);
}

PostgresProblem PostgresSession::error_of(PGresult const& result) const {
    char const* const sqlstate = pq_.result_error_field(&result, PG_DIAG_SQLSTATE);
    char const* const message = pq_.result_error_field(&result, PG_DIAG_MESSAGE_PRIMARY);
    if (sqlstate == nullptr || message == nullptr) return library_problem();
    return {ProblemKind::server_error, one_line(message, 200), one_line(sqlstate, 10)};
}

std::string PostgresSession::server_version() const {
    char const* const reported = pq_.parameter_status(connection_.get(), "server_version");
    std::string const version = reported != nullptr ? reported : "";
    return one_line(version.substr(0, version.find(' ')), 20);
}

}  // namespace clusterd
