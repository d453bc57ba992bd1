// The fleet file has one line for each pair, with the URLs of clusterd-remote on one or both nodes. A `#` starts a comment.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace clusterd::console {

inline constexpr std::size_t largest_fleet_file = 64U << 10U;
inline constexpr std::size_t most_fleet_pairs = 256;

using FleetPairs = std::vector<std::vector<std::string>>;

Result<FleetPairs> parse_fleet(std::string_view text, std::string const& file_name);
// An empty path gives no pairs.
Result<FleetPairs> read_fleet(std::string const& path);

// Whether the text is SCHEME://HOST with an optional port and an optional final slash.
bool is_server_url(std::string_view text, std::string_view scheme);

}  // namespace clusterd::console
