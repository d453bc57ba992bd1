// Scenarios in which the groups have `finish-connections`, and move just before many of the faults.
#pragma once

#include "tests/sim/scenario.hpp"

namespace clusterd::sim {

// Every group without data gets the attribute, and its servers become warm.
ConfigPtr with_finishing(Config const& plain, Duration limit);

// It changes only the seeds from 500000000000 to 599999999999.
void add_finishing(Scenario& scenario);

}  // namespace clusterd::sim
