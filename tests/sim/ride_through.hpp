// Scenarios in which groups are frozen and the last node needs no third vote.
#pragma once

#include "tests/sim/scenario.hpp"

namespace clusterd::sim {

inline constexpr std::uint64_t first_ride_seed = 950'000'000'000, ride_seeds = 50'000'000'000;

// With `mirrors`, each group has one, so that marks can bar a node from all of them.
ConfigPtr with_ride_through(Config const& plain, bool mirrors);

// No resource of the result can be frozen, so a node that loses its quorum kills them all.
ConfigPtr without_freezing(Config const& plain);

// Decides whether the scenario's groups can be frozen, and have mirrors. Further faults cut both nodes off, or stall or pause both.
// The seeds above always get those faults, and a third of the other seeds do.
void add_ride_through(Scenario& scenario);

}  // namespace clusterd::sim
