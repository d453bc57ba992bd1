// Keeps an application from taking the directories of others along, if they lie in the same tree. It blocks.
//
// A directory without any sign of an owner counts as the application's, because a request may need it although nothing names it.
#pragma once

#include "clusterd/features/protect/machine/found_paths.hpp"
#include "clusterd/features/protect/machine/inventory.hpp"

namespace clusterd::applications {

struct SiblingMarks {
    MachineInventory const& inventory;
    Names const& packages;  // The application's own.
    Names const& units;
    Texts const& without;
};

// Fills in Facts::siblings. It divides a tree if the application has only one directory of data there, so that no rename is
// affected, or if the user has left the siblings out.
void spare_siblings(Facts& facts, FoundPaths& paths, Ownership const& ownership, SiblingMarks const& marks);

}  // namespace clusterd::applications
