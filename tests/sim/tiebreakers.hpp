// Simulated pairs whose third vote is a fence device or a gateway.
#pragma once

#include "tests/sim/scenario.hpp"

namespace clusterd::sim {

// The same configuration with this tiebreaker instead of the quorum disk. Each fence device has a timeout of three seconds.
ConfigPtr with_tiebreaker(Config const& config, TiebreakerSpec::Kind kind);

// Turns a drawn scenario into one for this tiebreaker. Faults of the quorum disk become faults of the network.
Scenario with_tiebreaker(Scenario scenario, TiebreakerSpec::Kind kind);

// The ranges of seeds from here on have subjects of their own, and choose their third vote themselves.
inline constexpr std::uint64_t first_special_seed = 500'000'000'000;

// The result `none` leaves the scenario its quorum disk.
TiebreakerSpec::Kind draw_tiebreaker(Scenario const& scenario);

}  // namespace clusterd::sim
