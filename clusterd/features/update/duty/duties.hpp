// The duties of the feature update. all_duties.cpp gives them their names.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

namespace ops {
// Weighs the evidence before the core gets a command that moves groups, and checks the result before the caller gets it.
std::unique_ptr<Duty> make_checked_commands_duty(DutyContext const& context, DutyPost& post);
// Tells the core which failbacks the same evidence forbids.
std::unique_ptr<Duty> make_failbacks_duty(DutyContext const& context, DutyPost& post);
// Lets a warm start bind to an address that has not arrived yet, and makes sure that the start has lasted.
std::unique_ptr<Duty> make_warm_starts_duty(DutyContext const& context, DutyPost& post);
// Remembers which version has migrated each application's data, and warns if its owner has another.
std::unique_ptr<Duty> make_data_versions_duty(DutyContext const& context, DutyPost& post);

// The duty `operations` starts updates, restarts and drills, and keeps their records on both nodes.
std::unique_ptr<Duty> make_operations_duty(DutyContext const& context, DutyPost& post);
}  // namespace ops

}  // namespace clusterd
