// Looks after the groups that the guard has frozen (docs/internals/freezing.md). It lets systemd know of the freeze, and kills a
// resource that would keep a lock on another machine alive.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

class Enforcement;

std::unique_ptr<Duty> make_freeze_duty(DutyContext const& context, Enforcement const& enforcement);

}  // namespace clusterd
