// Reads single lines of unit files and of web servers' error logs. Pure. The callers limit the size.
#pragma once

#include "clusterd/core/model/text.hpp"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

namespace clusterd {

// The key and the value. Comments and section headers have none.
inline std::optional<std::pair<std::string_view, std::string_view>> unit_assignment(std::string_view line) {
    std::size_t const sign = line.find('=');
    std::string_view const key = trim(line.substr(0, sign));
    if (sign == std::string_view::npos || key.empty() || key[0] < 'A' || key[0] > 'Z') return std::nullopt;
    return std::pair(key, trim(line.substr(sign + 1)));
}

// The last line without its time, process and client, so that a repeated error gives the same text. Empty if it is no error.
inline std::string_view last_logged_error(std::string_view log) {
    std::string_view line = trim(log);
    line.remove_prefix(line.rfind('\n') + 1);
    std::size_t const start = line.find(": ");
    if (start == std::string_view::npos || line.find("notice]") < start || line.find("info]") < start) return {};
    line.remove_prefix(start + 2);
    if (line.starts_with('*')) line.remove_prefix(line.find(' ') + 1);
    if (line.starts_with("[client")) line.remove_prefix(line.find(']') + 1);
    return line.substr(0, std::min(line.find(", client:"), line.find(", referer:")));
}

}  // namespace clusterd
