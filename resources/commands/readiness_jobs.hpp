// Checks that the standby has what a group's scheduled jobs need, beyond their units.
#pragma once

#include "resources/common/readiness_check.hpp"

namespace clusterd {

// The resource is any <service>.
void check_job_programs(ReadinessCheck& check);

}  // namespace clusterd
