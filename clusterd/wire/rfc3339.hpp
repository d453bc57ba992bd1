// Wall-clock times as JSON documents write them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace clusterd {

// 2026-11-22T19:57:01.042Z
std::string rfc3339(std::int64_t wall_ms);
// Only the form written by rfc3339(), with or without the fraction.
std::optional<std::int64_t> parse_rfc3339(std::string_view text);

}  // namespace clusterd
