// The parts of `grow` that only a group's volume has: choosing its next size, and enlarging a half that has missed a growth.
#pragma once

#include "clusterd/features/data/model/growth.hpp"

namespace clusterd::procedures {

// The next step for a volume that is at least `percent` full. It throws a refusal if there is no space for that. It asks as little
// as it can, because the volume is filling meanwhile.
// `sharers` counts the mirrors that grow by themselves. For a user's command, which may pass the ceiling, it is 0.
std::optional<StorageGrowth> growth_for_use(MachinePair& pair, StorageGrowth storage, int percent, std::int64_t sharers);

// DRBD does not connect to a half that is smaller than the owner's. The list is empty unless the standby's is.
ProcedureSteps steps_for_smaller_half(MachinePair& pair, StorageGrowth const& storage);

}  // namespace clusterd::procedures
