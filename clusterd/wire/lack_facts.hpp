// An agent host's frame has room only for the sentences of a lack. Its other facts travel as settings of the kind `definite`,
// which every worker removes.
#pragma once

#include "clusterd/wire/readiness.hpp"

namespace clusterd {

void pack_facts_of_lacks(Inspection& found);
void unpack_facts_of_lacks(Inspection& found);

}  // namespace clusterd
