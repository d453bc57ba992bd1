// The duty "hand-back" returns the servers that a rolled-back configuration had adopted to their units
// (docs/internals/hand-back.md).
//
// The verb "unit" takes a UnitRequest with the step inspect, retire or vacate. The verb "rollback" succeeds when the previous
// configuration may be applied.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

std::unique_ptr<Duty> make_hand_back_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd
