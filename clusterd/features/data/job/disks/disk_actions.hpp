// This node's part of `clusterctl add filesystem` (features/data/model/messages/shared_disks.hpp).
#pragma once

#include "clusterd/operations/procedures/performer.hpp"

namespace clusterd::disks {

void offer_disk_actions(procedures::Performer& performer);

}  // namespace clusterd::disks
