// The duty `loss` reports lasting packet loss between the nodes. It sends nothing while the heartbeats arrive regularly.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd::clients {

std::unique_ptr<Duty> make_loss_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd::clients
