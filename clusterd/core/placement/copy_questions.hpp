// The leader's rules for data that clusterd did not write, and for the orders that operators have given about a copy.
#pragma once

#include "clusterd/core/placement/copy_draft.hpp"

namespace clusterd {

// The draft must have a record.
[[nodiscard]] CopyEntries plan_copy_questions(CopyDraft const& draft);

}  // namespace clusterd
