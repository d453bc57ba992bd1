// Drivers quote the output of programs, which often has several lines. Status and events show a message on one line.
#pragma once

#include "clusterd/core/model/text.hpp"

namespace clusterd {

inline std::string on_single_line(std::string_view text) {
    std::string joined;
    for (std::string_view const line : split_lines(text)) {
        if (trim(line).empty()) continue;
        joined += joined.empty() ? "" : " ";
        joined += trim(line);
    }
    return joined;
}

}  // namespace clusterd
