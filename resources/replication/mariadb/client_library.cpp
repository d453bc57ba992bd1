#include "resources/replication/mariadb/client_library.hpp"

#include <dlfcn.h>

namespace clusterd::mariadb {
namespace {

Result<ClientLibrary> open_client_library() {
    void* const handle = dlopen("libmariadb.so.3", RTLD_NOW | RTLD_LOCAL);
    if (handle == nullptr)
        return Error{std::string("cannot load MariaDB's client library: ") + dlerror() +
                     ". Install the package libmariadb3 or mariadb-connector-c, and restart clusterd"};
    ClientLibrary library{};
    std::string missing;
    auto const find = [&]<class Function>(Function& function, char const* name) {
        function = reinterpret_cast<Function>(dlsym(handle, name));
        if (function == nullptr) missing = name;
    };
    find(library.initialize, "mysql_server_init");
    find(library.create, "mysql_init");
    find(library.set_option, "mysql_options");
    find(library.connect, "mysql_real_connect");
    find(library.close, "mysql_close");
    find(library.socket, "mysql_get_socket");
    find(library.send_query, "mysql_send_query");
    find(library.read_query_result, "mysql_read_query_result");
    find(library.store_result, "mysql_store_result");
    find(library.use_result, "mysql_use_result");
    find(library.fetch_lengths, "mysql_fetch_lengths");
    find(library.free_result, "mysql_free_result");
    find(library.field_count, "mysql_num_fields");
    find(library.field, "mysql_fetch_field_direct");
    find(library.fetch_row, "mysql_fetch_row");
    find(library.error_number, "mysql_errno");
    find(library.error_message, "mysql_error");
    if (!missing.empty()) return Error{"the installed libmariadb is too old: it has no function " + missing};
    if (library.initialize(0, nullptr, nullptr) != 0) return Error{"cannot initialize libmariadb"};
    return library;
}

}  // namespace

Result<ClientLibrary> const& client_library() {
    static Result<ClientLibrary> const library = open_client_library();
    return library;
}

}  // namespace clusterd::mariadb
