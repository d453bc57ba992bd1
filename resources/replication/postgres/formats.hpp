// Reads and writes the small text formats of PostgreSQL. Pure. Callers pass at most `largest_text` bytes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd::postgres {

inline constexpr std::size_t largest_text = 4U << 20U;

using Lsn = std::uint64_t;
using Timeline = std::uint32_t;

// These return 0 for text that is not a number, or not a log position such as "1/2A000028".
std::uint64_t number_in(std::string_view text, int base = 10);
Lsn lsn_in(std::string_view text);

std::string sql_literal(std::string_view text);
std::string connection_value(std::string_view text);
std::string password_file_line(std::string_view role, std::string_view password);

// The content of postmaster.pid.
struct LockFile {
    int pid = 0;
    std::string socket_directory;
    bool ready = false;
    bool single_user = false;
};
LockFile parse_lock_file(std::string_view text);

// Whether the WAL segment at which a backup_label starts the recovery is among these files, on any timeline.
bool has_first_segment(std::string_view backup_label, std::vector<std::string> const& wal_files);

// The output of pg_controldata in the C locale, by label.
using ControlData = std::map<std::string, std::string>;
ControlData parse_control_data(std::string_view text);

// For each ancestor in a timeline history file, the position at which it was left.
std::map<Timeline, Lsn> parse_switch_points(std::string_view text);

// The random name of the promotion that began each timeline. Two promotions can choose the same timeline number.
using Promotions = std::map<Timeline, std::uint64_t>;
Promotions parse_promotions(std::string_view text);
std::string format_promotions(Promotions const& promotions);

// The last value that a file in the format of postgresql.conf gives to a setting. Included files are not read.
std::optional<std::string> setting_in(std::string_view text, std::string_view name);
// Replaces these settings. The values must not contain quotes or backslashes.
std::string with_settings(std::string_view text, std::map<std::string, std::string> const& settings);

// Puts clusterd's lines first in a pg_hba.conf, and removes those that it wrote earlier.
std::string with_access_lines(std::string_view text, std::string const& role, std::vector<std::string> addresses);

// The line of a server's or tool's output that best explains a failure. It is empty if no line is marked as an error.
std::string marked_error_in(std::string_view output);
// The same, but otherwise the first line.
std::string failure_in(std::string_view output);

}  // namespace clusterd::postgres
