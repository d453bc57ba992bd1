// Surveys this machine when it has changed, exchanges surveys with the peer, and reports where this node differs as a standby.
//
// The verb `now` surveys both machines, and returns a machine::Comparison. The verbs `contents`, `propose` and `include-shares` are
// for root, and go to the job (features/standby/job/compare_job.hpp).
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

std::unique_ptr<Duty> make_compare_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd
