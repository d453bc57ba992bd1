#include "resources/replication/mariadb/skipped_events.hpp"

namespace clusterd::mariadb {
namespace {

std::uint64_t count_replication_stops(Session& server, Instant deadline) {
    auto const row = server.first_row(
        "SELECT SUM(VARIABLE_VALUE) AS stops FROM information_schema.GLOBAL_STATUS "
        "WHERE VARIABLE_NAME IN ('COM_STOP_SLAVE', 'COM_STOP_ALL_SLAVES')",
        deadline);
    return row ? number_in(*row, "stops") : 0;
}

}  // namespace

void SkippedEvents::begin(std::string const& error_log, Session& server, Instant deadline) {
    log_read_ = directory_.log_size(error_log);
    stops_ = count_replication_stops(server, deadline);
    notes_ = {};
}

std::string SkippedEvents::find(ServerStatus const& status, std::string const& error_log, Session& server, Instant deadline) {
    if (!status.filter.empty()) return status.filter + " was set";
    if (!log_read_) begin(error_log, server, deadline);
    // A rotation may have taken the note of the thread's start with it.
    if (directory_.log_size(error_log) < *log_read_) notes_.stopped_at.reset();
    notes_.read(directory_.read_new_lines(error_log, *log_read_));
    bool const has_jumped = !status.applying && notes_.stopped_at && log_position(status.applied).offset > *notes_.stopped_at;
    if (!notes_.skipped && !has_jumped) return {};
    // Clients can bring text of their choice into the log, but they cannot stop the replication.
    if (count_replication_stops(server, deadline) != stops_) return "sql_slave_skip_counter or gtid_slave_pos was set";
    notes_ = {};
    return {};
}

}  // namespace clusterd::mariadb
