// A former owner may have entries with chattr's flags i or a. They lose those flags when a moment has to change them.
#pragma once

#include "clusterd/features/data/machine/copies/model/homes.hpp"

namespace clusterd::copying {

class LockedFiles {
public:
    // Call it for each directory of the tree.
    void search(int directory, std::string const& path);
    void unlock_for(Homes const& homes, Record const& record);

private:
    std::set<std::string> paths_;
};

}  // namespace clusterd::copying
