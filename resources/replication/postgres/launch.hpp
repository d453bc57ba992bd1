// Starts the server as a replica that follows nobody.
#pragma once

#include "resources/replication/postgres/tools.hpp"

namespace clusterd::postgres {

// No replica ever has this name, so commits wait while it is the synchronous standby.
inline constexpr char const* absent_standby = "clusterd_nobody";

// A replica does not start if one of these is lower than on the primary that wrote its log. The second name is pg_controldata's.
inline constexpr std::pair<char const*, char const*> inherited_limits[] = {
    {"max_connections", "max_connections setting"},
    {"max_worker_processes", "max_worker_processes setting"},
    {"max_wal_senders", "max_wal_senders setting"},
    {"max_prepared_transactions", "max_prepared_xacts setting"},
    {"max_locks_per_transaction", "max_locks_per_xact setting"}};

// Fails if a server that clusterd did not start uses the data or the port.
Result<Done> check_no_other_server(Installation const& installation);

// Prepares the files and starts the process. With `keep_log_end`, nothing is added to the log of a cleanly stopped primary, so that
// it can follow the peer without a rewind. Returns the size of the server's log file before the start.
Result<std::size_t> launch_server(Installation const& installation, Tools& tools, ServerProcess& process, bool keep_log_end,
                                  Arguments const& more_settings, Instant deadline);

// The cause of a failure, if the server has logged one after the offset `from`.
std::string logged_failure(Installation const& installation, std::size_t from);

// Adds clusterd's lines to a pg_hba.conf. Returns true if the file has changed.
Result<bool> admit_peer(Installation const& installation, std::string const& hba_file);

}  // namespace clusterd::postgres
