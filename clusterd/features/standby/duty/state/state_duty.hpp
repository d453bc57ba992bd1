// The duty "state". It reports the state of this node's services that would not follow their group.
//
// The job "state" surveys the services, and ends. The small job "writes" stays, and says when another survey is needed.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

std::unique_ptr<Duty> make_state_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd
