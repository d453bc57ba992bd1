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
    bool stopping = false;
};
LockFile parse_lock_file(std::string_view text);

// Whether the WAL segment at which a backup_label starts the recovery is among these files, on any timeline.
bool has_first_segment(std::string_view backup_label, std::vector<std::string> const& wal_files);

// The output of pg_controldata in the C locale, by label.
using ControlData = std::map<std::string, std::string>;
ControlData parse_control_data(std::string_view text);

// The first fields of the file pg_control, which are the same in all versions. They are zero if the file is too short.
struct ControlHead {
    std::uint64_t system = 0;
    bool stopped_as_primary = false;
    bool stopped_as_replica = false;
    Lsn checkpoint = 0;
    Timeline timeline = 0;
    bool stopped() const { return stopped_as_primary || stopped_as_replica; }
};
ControlHead parse_control_head(std::string_view bytes);

// The restart_lsn in the state file of a replication slot, or 0.
Lsn slot_position(std::string_view bytes);
// Whether a file of this name and size is the WAL segment for the position, on any timeline.
bool segment_contains(std::string_view name, std::uint64_t size, Lsn position);

// Where the WAL segment of this name begins. It is absent for any other file.
std::optional<Lsn> segment_start(std::string_view name, std::uint64_t size);
std::string segment_name(Timeline timeline, Lsn position, std::uint64_t size);

// The content of clusterd.seal. See provenance.hpp.
struct Seal {
    enum class Phase : std::uint8_t { starting, running, stopping, stopped };  // A server that has crashed counts as running.

    std::string node;
    std::uint64_t serial = 0;
    std::uint64_t id = 0;
    bool foreign = false;
    Phase phase = Phase::stopped;
    std::uint64_t system = 0;
    Lsn checkpoint = 0;
    std::string start_time;
    bool unnumbered_start = false;  // Version 0.2.0 made that start.
    std::string control_identity;
    std::string own_identity;
    bool operator==(Seal const&) const = default;
};
std::optional<Seal> parse_seal(std::string_view text);
std::string format_seal(Seal const& seal);

// Takes two files of pg_export_snapshot(), and returns the replica's file with the primary's transaction ids. It returns nothing if
// the primary's snapshot is the older one, does not list all subtransactions, or has an unknown format.
std::optional<std::string> transplanted_snapshot(std::string_view of_replica, std::string_view of_primary);

// For each ancestor in a timeline history file, the position at which it was left.
std::map<Timeline, Lsn> parse_switch_points(std::string_view text);

// The random name of the promotion that began each timeline. Two promotions can choose the same timeline number.
using Promotions = std::map<Timeline, std::uint64_t>;
Promotions parse_promotions(std::string_view text);
std::string format_promotions(Promotions const& promotions);

// The last value that a file in the format of postgresql.conf gives to a setting. Included files are not read.
std::optional<std::string> setting_in(std::string_view text, std::string_view name);
// Debian's file `environment`, as NAME=VALUE.
std::vector<std::string> variables_in(std::string_view text);
// Replaces these settings. The values must not contain line breaks.
std::string with_settings(std::string_view text, std::map<std::string, std::string> const& settings);

// Puts clusterd's lines first in a pg_hba.conf, and removes those that it wrote earlier.
std::string with_access_lines(std::string_view text, std::string const& role, std::vector<std::string> addresses);

// Shortens the text, and replaces everything but printable ASCII.
std::string printable_line(std::string_view text);
// The line of a server's or tool's output that best explains a failure. It is empty if no line is marked as an error.
std::string marked_error_in(std::string_view output);
// The same, but otherwise the first line.
std::string failure_in(std::string_view output);

// What libpq's verbose message says about a login that the server has refused. Both are empty after any other failure.
struct ServerError {
    std::string sqlstate;
    std::string text;  // The message and its detail, without a final period.
};
ServerError login_error_in(std::string_view message);

}  // namespace clusterd::postgres
