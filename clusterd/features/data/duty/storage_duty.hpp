// The duty "storage". It watches the storage below this node's databases, mirrors and copied directories, names a fault in status,
// and tells the core, which decides what follows (core/copies/storage_health.hpp).
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

std::unique_ptr<Duty> make_storage_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd
