// Names files for status and for commands: briefly, and on one line whatever their names contain.
#pragma once

#include "clusterd/features/data/machine/copies/model/homes.hpp"

namespace clusterd::copying {

// The first few of the items, and the number of the others.
std::string brief_list(std::vector<std::string> const& items);
// A path of a moment as the application sees it. `directory` is the path of its <data>.
std::string application_path(std::string const& directory, std::string const& path);

// Describes a home's folders `kept-TIME`. It reads each folder only once in a while.
class KeptInventory {
public:
    // The newest comes first.
    std::vector<KeptFolder> list(Homes const& homes, std::string const& home);

private:
    struct Counted {
        std::string contents;
        Instant at = long_ago;
    };
    std::map<std::string, Counted> counted_;
};

}  // namespace clusterd::copying
