// The duty "udp". It keeps the rules for the attribute `udp-ports` on both nodes, so that a failover does not wait for them.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd::clients {

std::unique_ptr<Duty> make_udp_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd::clients
