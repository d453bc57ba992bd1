// The duty "adoption" lets root perform the steps of wire/database_step.hpp on either node, with the verb "step".
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

std::unique_ptr<Duty> make_adoption_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd
