// MariaDB Connector/C, loaded when it is first needed. A cluster without a <mariadb> resource does not need the library.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <mysql.h>

namespace clusterd::mariadb {

struct ClientLibrary {
    decltype(&::mysql_server_init) initialize;
    decltype(&::mysql_init) create;
    decltype(&::mysql_options) set_option;
    decltype(&::mysql_real_connect) connect;
    decltype(&::mysql_close) close;
    decltype(&::mysql_get_socket) socket;
    decltype(&::mysql_send_query) send_query;
    decltype(&::mysql_read_query_result) read_query_result;
    decltype(&::mysql_store_result) store_result;
    decltype(&::mysql_use_result) use_result;
    decltype(&::mysql_fetch_lengths) fetch_lengths;
    decltype(&::mysql_free_result) free_result;
    decltype(&::mysql_num_fields) field_count;
    decltype(&::mysql_fetch_field_direct) field;
    decltype(&::mysql_fetch_row) fetch_row;
    decltype(&::mysql_errno) error_number;
    decltype(&::mysql_error) error_message;
};

// Any thread may call this, any number of times.
Result<ClientLibrary> const& client_library();

}  // namespace clusterd::mariadb
