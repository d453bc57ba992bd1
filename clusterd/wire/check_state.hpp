// The words for the states of a group's check, in JSON, metrics and tables.
#pragma once

#include "clusterd/core/model/report.hpp"

#include <array>
#include <string_view>

namespace clusterd {

inline constexpr std::array all_check_states{CheckState::pending, CheckState::passing, CheckState::failing, CheckState::unknown};

inline std::string_view spell(CheckState state) {
    constexpr std::array<std::string_view, all_check_states.size()> words{"pending", "passing", "failing", "unknown"};
    return words.at(static_cast<std::size_t>(state));
}

}  // namespace clusterd
