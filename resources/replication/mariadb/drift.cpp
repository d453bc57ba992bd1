#include "resources/replication/mariadb/drift.hpp"

#include "resources/replication/mariadb/table_files.hpp"

namespace clusterd::mariadb {

void Drift::note_copy_of_earlier_version() const {
    if (has_fragile_tables(settings_)) (void)directory_.set_marker(unverified_marker, true);
}

void Drift::note_other_time_zone() const {
    (void)directory_.set_marker(unverified_marker, true);
}

void Drift::read_error_log(std::string const& log, std::uint64_t& offset) {
    std::string const text = directory_.read_new_lines(log, offset);
    if (text.find("[Warning] Unsafe statement written to the binary log") == std::string::npos) return;
    log_with_unsafe_statement_ = log;
    (void)directory_.set_marker(unverified_marker, true);
}

void Drift::describe(CopyState& state) {
    state.unverified = directory_.has_file(unverified_marker);
    if (!state.unverified) log_with_unsafe_statement_.clear();
    if (log_with_unsafe_statement_.empty()) return;
    state.warning += std::string(state.warning.empty() ? "" : " ") +
                     "A client has set binlog_format = STATEMENT, and has run a statement that can give the replica other values. "
                     "Look for 'Unsafe statement' in " +
                     log_with_unsafe_statement_ + ", correct that client, and compare the copies.";
}

}  // namespace clusterd::mariadb
