#include "resources/replication/mariadb/session.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "resources/replication/mariadb/client_library.hpp"

#include <errmsg.h>
#include <fcntl.h>
#include <mysqld_error.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <algorithm>
#include <array>
#include <charconv>
#include <future>
#include <utility>

namespace clusterd::mariadb {
namespace {

constexpr unsigned silence_limit_seconds = 2;
constexpr unsigned patient_silence_seconds = 3600;
constexpr int cancellation_poll_ms = 50;

// The server's global settings must not change the meaning of clusterd's statements.
constexpr char const* session_settings =
    "SET sql_mode = '', autocommit = 1, max_statement_time = 0, sql_select_limit = DEFAULT, wait_timeout = 28800";

// Some statements may take minutes, and only the kernel's probes tell them from a peer that has lost its power.
void probe_while_waiting(int socket) {
    int const on = 1;
    int const seconds = 2;
    int const probes = 5;
    setsockopt(socket, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
    setsockopt(socket, IPPROTO_TCP, TCP_KEEPIDLE, &seconds, sizeof seconds);
    setsockopt(socket, IPPROTO_TCP, TCP_KEEPINTVL, &seconds, sizeof seconds);
    setsockopt(socket, IPPROTO_TCP, TCP_KEEPCNT, &probes, sizeof probes);
    // The kernel sends no probes while the statement itself is unacknowledged.
    int const limit_ms = 1000 * seconds * (probes + 1);
    setsockopt(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, &limit_ms, sizeof limit_ms);
}

}  // namespace

std::string literal(std::string_view text) {
    std::string quoted = "'";
    for (char const character : text) {
        if (character == '\'' || character == '\\') quoted += character;
        quoted += character;
    }
    return quoted + "'";
}

std::string sql_identifier(std::string const& name) {
    std::string quoted = "`";
    for (char const character : name) quoted.append(character == '`' ? 2 : 1, character);
    return quoted + "`";
}

std::uint64_t number_in(Row const& row, std::string const& column) {
    std::uint64_t number = 0;
    if (auto const found = row.find(column); found != row.end())
        std::from_chars(found->second.data(), found->second.data() + found->second.size(), number);
    return number;
}

// From MariaDB 11.4 on, the library demands TLS by default, which an older server may lack. So TLS is used if the server offers it.
Result<Done> Session::open(Login const& login) {
    bool const is_remote = login.socket.empty();
    auto opened = open_as(login, is_remote);
    if (!opened && is_remote && error_number_ == CR_SSL_CONNECTION_ERROR) return open_as(login, false);
    if (opened || !access_denied() || login.spare_user.empty()) return opened;
    Login spare = login;
    std::swap(spare.user, spare.spare_user);
    return open_as(spare, is_remote) ? Done{} : opened;
}

Result<Done> Session::open_as(Login const& login, bool uses_tls) {
    login_ = login;
    close();
    error_number_ = 0;
    auto const& library = client_library();
    if (!library) return library.failure();
    connection_ = library->create(nullptr);
    if (connection_ == nullptr) return Error{"there is not enough memory for a connection"};
    for (auto const option : {MYSQL_OPT_CONNECT_TIMEOUT, MYSQL_OPT_READ_TIMEOUT, MYSQL_OPT_WRITE_TIMEOUT})
        library->set_option(connection_, option, &silence_limit_seconds);
    if (login.is_patient) library->set_option(connection_, MYSQL_OPT_READ_TIMEOUT, &patient_silence_seconds);
    unsigned const no_local_files = 0;
    library->set_option(connection_, MYSQL_OPT_LOCAL_INFILE, &no_local_files);
    library->set_option(connection_, MYSQL_SET_CHARSET_NAME, "utf8mb4");
    my_bool const verifies = 0;
    my_bool const encrypts = uses_tls ? 1 : 0;
    library->set_option(connection_, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &verifies);
    library->set_option(connection_, MYSQL_OPT_SSL_ENFORCE, &encrypts);
    bool const local = !login.socket.empty();
    std::string const password = login.user == "root" ? "" : login.password;
    if (library->connect(connection_, local ? "localhost" : login.address.c_str(), login.user.c_str(), password.c_str(), nullptr,
                         static_cast<unsigned>(login.port), local ? login.socket.c_str() : nullptr, 0) == nullptr) {
        Error const error = last_error();
        close();
        return error;
    }
    if (!local) probe_while_waiting(library->socket(connection_));
    auto prepared =
        run({session_settings, "SET SESSION TRANSACTION READ WRITE"}, boot_now() + std::chrono::seconds(silence_limit_seconds));
    if (!prepared) close();
    return prepared;
}

void Session::close() {
    if (connection_ != nullptr) client_library()->close(std::exchange(connection_, nullptr));
}

Result<Rows> Session::query(std::string const& statement, Instant deadline) {
    error_number_ = 0;
    if (connection_ == nullptr) return Error{"the connection to the server is closed"};
    ClientLibrary const& library = *client_library();
    if (library.send_query(connection_, statement.data(), statement.size()) != 0) return last_error();
    if (!wait_for_response(deadline)) {
        close();
        return Error{"the server did not respond in time"};
    }
    if (library.read_query_result(connection_) != 0) return last_error();
    MYSQL_RES* const result = library.store_result(connection_);
    if (result == nullptr) return library.error_number(connection_) == 0 ? Result<Rows>(Rows{}) : last_error();
    Rows rows;
    while (char const* const* const values = library.fetch_row(result)) {
        Row& row = rows.emplace_back();
        for (unsigned column = 0; column < library.field_count(result); ++column)
            row[library.field(result, column)->name] = values[column] == nullptr ? "" : values[column];
    }
    library.free_result(result);
    return rows;
}

// The library blocks while it waits for a row, so another thread ends the connection after a cancellation.
Result<Done> Session::stream(std::string const& statement, std::function<Result<Done>(RawRow const&)> const& take) {
    if (connection_ == nullptr) return Error{"the connection to the server is closed"};
    ClientLibrary const& library = *client_library();
    UniqueFd const socket(fcntl(library.socket(connection_), F_DUPFD_CLOEXEC, 0));
    std::future<void> watcher;
    std::promise<void> finished;  // Its destructor ends the watcher.
    watcher = std::async(std::launch::async, [this, &socket, end = finished.get_future()] {
        while (end.wait_for(std::chrono::milliseconds(cancellation_poll_ms)) == std::future_status::timeout)
            if (cancelled_ && cancelled_()) shutdown(socket.get(), SHUT_RDWR);
    });
    bool const began =
        library.send_query(connection_, statement.data(), statement.size()) == 0 && library.read_query_result(connection_) == 0;
    MYSQL_RES* const result = began ? library.use_result(connection_) : nullptr;
    Result<Done> taken = Done{};
    RawRow row(result == nullptr ? 0 : library.field_count(result));
    while (char const* const* const values = result != nullptr && taken ? library.fetch_row(result) : nullptr) {
        unsigned long const* const lengths = library.fetch_lengths(result);
        for (std::size_t column = 0; column < row.size(); ++column)
            row[column] =
                values[column] == nullptr ? std::nullopt : std::optional(std::string_view(values[column], lengths[column]));
        taken = take(row);
    }
    if (taken && library.error_number(connection_) != 0) taken = Error{library.error_message(connection_)};
    if (!taken) shutdown(socket.get(), SHUT_RDWR);
    if (result != nullptr) library.free_result(result);
    if (!taken) close();
    return taken;
}

Result<Row> Session::first_row(std::string const& statement, Instant deadline) {
    auto rows = query(statement, deadline);
    if (!rows) return rows.failure();
    return rows->empty() ? Row{} : std::move(rows->front());
}

Result<Done> Session::run(std::vector<std::string> const& statements, Instant deadline) {
    for (std::string const& statement : statements)
        if (auto const rows = query(statement, deadline); !rows) return rows.failure();
    return Done{};
}

bool Session::nobody_listens() const {
    return error_number_ == CR_CONNECTION_ERROR;
}

bool Session::server_is_silent() const {
    return error_number_ == CR_SERVER_LOST;
}

bool Session::access_denied() const {
    return error_number_ == ER_ACCESS_DENIED_ERROR || error_number_ == ER_ACCESS_DENIED_NO_PASSWORD_ERROR;
}

bool Session::lock_timed_out() const {
    return error_number_ == ER_LOCK_WAIT_TIMEOUT;
}

bool Session::was_interrupted() const {
    return error_number_ == ER_STATEMENT_TIMEOUT || error_number_ == ER_QUERY_INTERRUPTED || error_number_ == ER_LOCK_DEADLOCK;
}

// MyISAM and Aria pass on their own numbers for a crashed table.
bool Session::found_damage() const {
    constexpr unsigned crashed_on_repair = 144, crashed_on_usage = 145;
    constexpr auto errors =
        std::to_array<unsigned>({ER_TABLE_CORRUPT, ER_INDEX_CORRUPT, ER_NOT_KEYFILE, ER_NOT_FORM_FILE, ER_CRASHED_ON_USAGE,
                                 ER_CRASHED_ON_REPAIR, ER_NO_SUCH_TABLE_IN_ENGINE, ER_TABLESPACE_MISSING, ER_FILE_NOT_FOUND,
                                 ER_GET_ERRNO, ER_ERROR_ON_READ, crashed_on_repair, crashed_on_usage});
    return std::ranges::count(errors, error_number_) != 0;
}

bool Session::wait_for_response(Instant deadline) const {
    pollfd socket{client_library()->socket(connection_), POLLIN, 0};
    while (poll(&socket, 1, std::min(ms_left(deadline), cancellation_poll_ms)) <= 0)
        if (ms_left(deadline) == 0 || (cancelled_ && cancelled_())) return false;
    return true;
}

// After an error of the client library, as opposed to one that the server reports, the connection is unusable.
Error Session::last_error() {
    error_number_ = client_library()->error_number(connection_);
    Error error{client_library()->error_message(connection_)};
    if ((error_number_ >= CR_MIN_ERROR && error_number_ <= CR_MAX_ERROR) || error_number_ == ER_CONNECTION_KILLED) close();
    return error;
}

}  // namespace clusterd::mariadb
