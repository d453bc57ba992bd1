// The duty "mirror". It starts DRBD for the mirrors that `clusterctl add mirror` has made, and lets root perform the steps of
// features/data/model/messages/mirror_step.hpp with the verb "step".
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

std::unique_ptr<Duty> make_mirror_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd
