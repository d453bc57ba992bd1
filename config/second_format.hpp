// Tells whether version 0.2.0 can read a configuration. first_format.hpp says why that matters.
#pragma once

#include <optional>
#include <string>

namespace clusterd {

// The first addition that `xml` uses, such as "<files> in line 5". `xml` is valid standard text.
std::optional<std::string> addition_to_second_format(std::string const& xml);

}  // namespace clusterd
