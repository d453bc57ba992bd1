// What a node tells its peer after each round of probes (programs/worker/reach/).
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/core/model/result.hpp"

#include <string>
#include <string_view>

namespace clusterd {

inline constexpr std::size_t most_probed_addresses = 256;

// The members `node` and `clients` are not sent.
std::string reach_json(event::ReachObserved const& round);
// Accepts at most 8 MiB, and `most_probed_addresses`.
Result<event::ReachObserved> parse_reach(std::string_view text);

}  // namespace clusterd
