// The duties that find out whether the next start of something would work. Their jobs are in features/standby/job/starts.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

// Stores and reports the starts that have failed on this node. The verb "passed" tells it of a successful trial.
std::unique_ptr<Duty> make_failed_starts_duty(DutyContext const& context, DutyPost& post);
// The verb "both" asks both nodes whether the resources of a proposed configuration could start.
std::unique_ptr<Duty> make_preflight_duty(DutyContext const& context, DutyPost& post);
// Watches what clusterd needs for its own next start, the programs of running servers, and the ports of the peer's servers.
std::unique_ptr<Duty> make_self_check_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd
