// Decides whether the commands that add a unit turn its trial starts on. Pure.
#pragma once

#include "config/profiles/profile.hpp"

namespace clusterd {

// A timer starts nothing at once, and no sandbox holds a second server in the kernel.
inline bool gets_trials(std::string const& unit, Profile const& profile) {
    bool const starts = unit.ends_with(".service") || unit.ends_with(".socket") || unit.find('.') == std::string::npos;
    return starts && profile.safe_for_trial.value_or(!profile.runs_in_kernel);
}

}  // namespace clusterd
