// Shows on both nodes that this node lacks its address gate or its port gate.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

class Enforcement;

std::unique_ptr<Duty> make_gates_duty(DutyContext const& context, DutyPost& post, Enforcement const& enforcement);

}  // namespace clusterd
