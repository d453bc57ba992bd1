// The duty `copies`: it runs the job that copies each <data storage="copy">, and keeps the promise of loss_bound.hpp.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd::copying {

std::unique_ptr<Duty> make_copies_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd::copying
