// Tells whether version 0.4.0 can read a configuration. first_format.hpp says why that matters.
#pragma once

#include <optional>
#include <string>

namespace clusterd {

// The first addition that `xml` uses, such as "the attribute 'reach' of <redis> in line 5".
std::optional<std::string> addition_to_fourth_format(std::string const& xml);

}  // namespace clusterd
