// The inspections that `setup --protect` needs before a daemon exists. The helper runs the daemon's jobs for them.
#pragma once

#include "clusterd/operations/procedures/performer.hpp"

namespace clusterd::tool::setup {

void offer_job_actions(procedures::Performer& performer);

}  // namespace clusterd::tool::setup
