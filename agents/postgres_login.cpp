// See postgres_login.hpp.
#include "agents/postgres_login.hpp"

#include "agents/text.hpp"
#include "clusterd/platform/net/connection.hpp"

#include <arpa/inet.h>
#include <sys/socket.h>
#include <array>
#include <cerrno>
#include <cstring>
#include <string_view>
#include <utility>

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

std::optional<PostgresProblem> PostgresLogin::log_in(PostgresSession& session, PostgresParameters const& parameters) {
    PostgresSession::Parameters settings{{"hostaddr", parameters.address},  // Unlike `host`, this never causes a name lookup.
                                         {"port", std::to_string(parameters.port)},
                                         {"user", parameters.user},
                                         {"dbname", parameters.database},
                                         {"password", parameters.password},
                                         {"options", parameters.options},
                                         {"application_name", "clusterd"},
                                         {"sslmode", "disable"}};
    if (pq_.version() >= first_libpq_with_require_auth) settings.emplace("require_auth", "none,scram-sha-256");
    if (!session.start(std::move(settings), {.verbose = true, .any_size = true})) return problem_of(session);
    std::optional<PostgresProblem> refusal;
    auto const may_read = [&](int socket) {
        refusal = screen_next_message(socket, !parameters.password.empty());
        return !refusal;
    };
    if (!session.log_in(deadline_, may_read)) return refusal ? *refusal : login_problem(session);
    if (scram_ == Scram::started)
        return PostgresProblem{ProblemKind::cannot_check,
                               "the server accepted the login, but did not prove its identity, as SCRAM requires. "
                               "Check that the address belongs to the intended server"};
    return std::nullopt;
}

// libpq before version 16 uses any authentication method that the server requests, even one that reveals the password or blocks
// on Kerberos. The request is therefore examined before libpq reads it. It is an 'R', a length and a code.
std::optional<PostgresProblem> PostgresLogin::screen_next_message(int socket, bool has_password) {
    std::array<char, 9> head{};
    ssize_t const size = recv(socket, head.data(), head.size(), MSG_PEEK | MSG_DONTWAIT);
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

PostgresProblem PostgresLogin::login_problem(PostgresSession const& session) const {
    PostgresProblem problem = problem_of(session);
    if (session.failure().kind != PostgresSession::Failure::Kind::library) return problem;
    std::string_view const message = session.failure().text;
    // Newer versions of libpq give no reason if they cannot create the socket.
    if (message.empty()) return {ProblemKind::cannot_check, "the check cannot open a socket"};
    if (auto error = server_error_in(message)) return *error;
    if (scram_ != Scram::unused) return {ProblemKind::cannot_check, "SCRAM authentication failed: " + problem.message};
    if (!server_responded_ && names_local_error(message)) problem.kind = ProblemKind::cannot_check;
    return problem;
}

PostgresProblem problem_of(PostgresSession const& session) {
    using Kind = PostgresSession::Failure::Kind;
    auto const& [kind, text, sqlstate] = session.failure();
    if (kind == Kind::local) return {ProblemKind::cannot_check, "the check cannot run: " + text};
    if (kind == Kind::unreachable) return {ProblemKind::no_service, "the connection attempt timed out"};
    if (kind == Kind::silent) return {ProblemKind::no_service, postgres_timed_out};
    if (kind == Kind::copy) return {ProblemKind::cannot_check, "the check does not support COPY as a query"};
    if (kind == Kind::server) return {ProblemKind::server_error, one_line(text, 200), one_line(sqlstate, 10)};
    // The check's messages already name the server, so libpq's own introduction is dropped.
    constexpr std::string_view end_of_introduction = " failed: ";
    std::string_view message = text;
    std::size_t const end = message.find(end_of_introduction);
    if (message.starts_with("connection to server") && end != std::string_view::npos)
        message.remove_prefix(end + end_of_introduction.size());
    return {ProblemKind::no_service, one_line(message, 200)};
}

}  // namespace clusterd
