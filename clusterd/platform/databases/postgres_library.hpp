// libpq, loaded when a postgres check or resource first needs it (docs/internals/decisions/0018-libpq.md).
#pragma once

#include "clusterd/core/model/result.hpp"

#include <libpq-fe.h>

namespace clusterd {

struct PostgresLibrary {
    decltype(&::PQlibVersion) version;
    decltype(&::PQconnectStartParams) connect_start;
    decltype(&::PQconnectPoll) connect_poll;
    decltype(&::PQfinish) finish;
    decltype(&::PQstatus) status;
    decltype(&::PQsocket) socket;
    decltype(&::PQerrorMessage) error_message;
    decltype(&::PQparameterStatus) parameter_status;
    decltype(&::PQsetErrorVerbosity) set_error_verbosity;
    decltype(&::PQsetNoticeProcessor) set_notice_processor;
    decltype(&::PQsetnonblocking) set_nonblocking;
    decltype(&::PQsendQuery) send_query;
    decltype(&::PQsetSingleRowMode) set_single_row_mode;
    decltype(&::PQflush) flush;
    decltype(&::PQconsumeInput) consume_input;
    decltype(&::PQisBusy) is_busy;
    decltype(&::PQgetResult) get_result;
    decltype(&::PQresultStatus) result_status;
    decltype(&::PQresultErrorField) result_error_field;
    decltype(&::PQnfields) field_count;
    decltype(&::PQgetisnull) is_null;
    decltype(&::PQgetvalue) get_value;
    decltype(&::PQntuples) row_count;
    decltype(&::PQbackendPID) backend_pid;
    decltype(&::PQencryptPasswordConn) encrypt_password;
    decltype(&::PQfreemem) free_memory;
    decltype(&::PQclear) clear;
};

// Any thread may call this, any number of times.
Result<PostgresLibrary> const& load_libpq();

// Removes all PG* variables from this process. libpq reads some of them, such as PGSERVICE and PGTZ, whatever its parameters are.
// Call this before the first thread is started.
void clear_libpq_environment();

}  // namespace clusterd
