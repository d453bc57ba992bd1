// Tells whether a node that runs the first release can read a configuration. A pair upgrades one node at a time, and a peer that
// cannot read a configuration stores no decision that names it, so the worker refuses to apply one until both nodes are upgraded.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace clusterd {

// A worker that reads later additions sends this line to its peer. The first release sends none.
inline constexpr std::string_view reads_second_format = "reads configuration format 2";

// The first addition that `xml` uses, such as "the attribute 'order' of <group> in line 5". `xml` is valid standard text.
std::optional<std::string> addition_to_first_format(std::string const& xml);

}  // namespace clusterd
