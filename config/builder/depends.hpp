// The expressions of `depends`, and cycles among names. Inside config/ only.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/spec.hpp"

#include <map>

namespace clusterd {

// Blanks between names mean `and`, which binds tighter than `or`; parentheses at most 32 deep.
Result<Dependency> parse_depends(std::string_view text);

// Every name in it, in the text's order.
std::vector<std::string> names_in(Dependency const& dependency);

// A dependency that is written out already is not added again, so that adding order="listed" does not restart such a resource.
void also_depend_on(Dependency& depends, std::string const& name);

// One cycle of the graph, "a, b, c, a", or nothing. No recursion: chains may be as long as a file allows.
std::vector<std::string> find_cycle(std::map<std::string, std::vector<std::string>> const& graph);

}  // namespace clusterd
