// Random changes of the timing and the third vote, each with faults in the middle of its steps.
#pragma once

#include "tests/sim/scenario.hpp"

namespace clusterd::sim {

// Only these seeds have such changes, so that the recorded seeds keep their meaning.
inline constexpr std::uint64_t first_live_seed = 700'000'000'000;
inline constexpr std::uint64_t live_seeds = 100'000'000'000;

void draw_live_changes(Scenario& scenario);

}  // namespace clusterd::sim
