// Describes changes of the timing, the links and the third vote for `plan apply` and `apply`.
#pragma once

#include "clusterd/core/model/change.hpp"

#include <string>
#include <vector>

namespace clusterd::tool {

struct LiveChangeRow {
    char sign = '~';  // + added, - removed, ~ changed
    std::string name, what;
};
std::vector<LiveChangeRow> live_change_rows(Spec const& before, Spec const& after);

// What the cluster will do for these changes, and what follows from them. Each entry is a paragraph.
std::vector<std::string> live_change_notes(Spec const& before, Spec const& after);

}  // namespace clusterd::tool
