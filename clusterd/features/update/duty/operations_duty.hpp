// The duty `operations` starts updates, restarts and drills, and keeps their records on both nodes.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd::ops {

std::unique_ptr<Duty> make_operations_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd::ops
