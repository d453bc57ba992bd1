// Reads single lines of unit files. Pure. The callers limit the size.
#pragma once

#include "clusterd/core/model/text.hpp"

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

}  // namespace clusterd
