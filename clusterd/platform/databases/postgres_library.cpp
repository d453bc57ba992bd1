// See postgres_library.hpp.
#include "clusterd/platform/databases/postgres_library.hpp"

#include <dlfcn.h>
#include <unistd.h>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {
namespace {

Result<PostgresLibrary> open_libpq() {
    void* const handle = dlopen("libpq.so.5", RTLD_NOW | RTLD_LOCAL);
    if (handle == nullptr) return Error{std::string("cannot load libpq: ") + dlerror() + ". Install the package libpq5 or libpq"};
    PostgresLibrary library{};
    std::string missing;
    auto const find = [&]<class Function>(Function& function, char const* name) {
        function = reinterpret_cast<Function>(dlsym(handle, name));
        if (function == nullptr) missing = name;
    };
    find(library.version, "PQlibVersion");
    find(library.connect_start, "PQconnectStartParams");
    find(library.connect_poll, "PQconnectPoll");
    find(library.finish, "PQfinish");
    find(library.status, "PQstatus");
    find(library.socket, "PQsocket");
    find(library.error_message, "PQerrorMessage");
    find(library.parameter_status, "PQparameterStatus");
    find(library.set_error_verbosity, "PQsetErrorVerbosity");
    find(library.set_notice_processor, "PQsetNoticeProcessor");
    find(library.set_nonblocking, "PQsetnonblocking");
    find(library.send_query, "PQsendQuery");
    find(library.set_single_row_mode, "PQsetSingleRowMode");
    find(library.flush, "PQflush");
    find(library.consume_input, "PQconsumeInput");
    find(library.is_busy, "PQisBusy");
    find(library.get_result, "PQgetResult");
    find(library.result_status, "PQresultStatus");
    find(library.result_error_field, "PQresultErrorField");
    find(library.field_count, "PQnfields");
    find(library.is_null, "PQgetisnull");
    find(library.get_value, "PQgetvalue");
    find(library.row_count, "PQntuples");
    find(library.backend_pid, "PQbackendPID");
    find(library.encrypt_password, "PQencryptPasswordConn");
    find(library.free_memory, "PQfreemem");
    find(library.clear, "PQclear");
    if (!missing.empty()) return Error{"the installed libpq is too old: libpq has no function " + missing};
    return library;
}

}  // namespace

Result<PostgresLibrary> const& load_libpq() {
    static Result<PostgresLibrary> const library = open_libpq();
    return library;
}

void clear_libpq_environment() {
    std::vector<std::string> names;
    for (char** entry = environ; *entry != nullptr; ++entry) {
        std::string_view const variable = *entry;
        if (variable.starts_with("PG")) names.emplace_back(variable.substr(0, variable.find('=')));
    }
    for (std::string const& name : names) unsetenv(name.c_str());
}

}  // namespace clusterd
