// One installation brings many paths and packages, and one command protects them all. They then share one warning.
#pragma once

#include "clusterd/wire/application_state.hpp"

namespace clusterd {

using StatesOfOneStep = std::vector<procedures::UnprotectedState>;

// Keeps the order. A setting, and a state with a remedy of its own, stay alone.
std::vector<StatesOfOneStep> by_next_step(std::vector<procedures::UnprotectedState> const& states);

// It names the first few of each kind.
std::string sentences_about(StatesOfOneStep const& states, std::string const& node, std::string const& peer);

}  // namespace clusterd
