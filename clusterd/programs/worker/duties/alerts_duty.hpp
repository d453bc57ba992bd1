// The duty "alerts": it records an event when a problem in status begins or ends, and answers the request "test".
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

std::unique_ptr<Duty> make_alerts_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd
