// Finds the paths that belong to one change, so that a conflict in one of them holds back all of them.
#pragma once

#include "clusterd/features/data/machine/files/model/ledger.hpp"

#include <functional>

namespace clusterd::files {

using ContentReader = std::function<std::string(Entry const& file)>;

// Returns those of `ready` that are tied to one of `held`, directly or through others. Two paths are tied if they changed in the
// same version, or if one was created or deleted and the other mentions its name.
Paths tied_paths(Ledger const& ledger, Paths const& held, Paths const& ready, ContentReader const& read);

}  // namespace clusterd::files
