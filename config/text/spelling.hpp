// Translates other common spellings of a value into the standard one that values.hpp parses: "5m" into "5min", "true" into "yes".
// Only spellings with one possible meaning are translated. Inside config/ only.
#pragma once

#include "config/types.hpp"

#include <optional>

namespace clusterd {

// The standard spelling of `value`, or `value` itself if it is standard already or is not understood.
std::string standard_spelling(Attribute const& row, std::string_view value);

// The positions of the commas and semicolons in a list of shell patterns that are not quoted, escaped or in brackets.
std::vector<std::size_t> separators_in_patterns(std::string_view value);

// "1.5s", "1 h 30 min", "30sec" or "PT5M" as format_duration() would write it.
std::optional<std::string> standard_duration(std::string_view text);

// An empty value of this attribute means the same as leaving the attribute out.
bool may_be_empty(Attribute const& row);

}  // namespace clusterd
