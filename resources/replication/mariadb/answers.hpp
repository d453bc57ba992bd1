// Reads single values that MariaDB's programs report. Text that is not understood is an error, and never a default. Pure.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <compare>
#include <cstdint>
#include <string_view>

namespace clusterd::mariadb {

inline constexpr std::size_t max_answer = 64U << 10;

Result<std::uint64_t> parse_number(std::string_view text);
// The variable read_only is a number up to MariaDB 11, and a word from MariaDB 12 on.
Result<bool> parse_read_only(std::string_view text);

// The releases of one series, such as 10.11, have the same file formats.
struct Series {
    std::uint64_t first = 0;
    std::uint64_t second = 0;
    auto operator<=>(Series const&) const = default;  // NOLINT(modernize-use-nullptr): clang-tidy 14 is mistaken.
    std::string text() const { return std::to_string(first) + "." + std::to_string(second); }
};
// Finds a version such as "10.11.6-MariaDB" in at most max_answer bytes.
Result<Series> parse_series(std::string_view text);
// It is empty for a tested version.
std::string version_warning(std::string_view version);

struct BinlogPlace {
    std::string file;
    std::uint64_t offset = 0;
};
// Reads the file in which mariadb-backup records the end of the binary log. It has at most max_answer bytes.
Result<BinlogPlace> parse_binlog_info(std::string_view text);

// Whether a statement, as SHOW BINLOG EVENTS prints it, is known to leave all data as it is. At most max_answer bytes are read.
bool changes_no_data(std::string_view logged);

}  // namespace clusterd::mariadb
