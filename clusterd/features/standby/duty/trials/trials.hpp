// The duty `trials`: decides when this node tries the start of the peer's groups, and keeps the evidence (docs/trials.md).
//
// The verb `run` tries all services and processes now, `now` those that have automatic trials, and `repeat` those that have
// failed. Each answers with a TrialReport. `settle` reads a TrialOrder, and answers when no change of that group awaits its trial.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

std::unique_ptr<Duty> make_trials(DutyContext const& context, DutyPost& post);

}  // namespace clusterd
