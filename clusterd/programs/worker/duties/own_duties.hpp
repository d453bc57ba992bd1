// The duties that belong to no feature.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

// The duty "console" does the web console's work on either node. Its verbs are `log`, `units`, `enable` and `disable`.
std::unique_ptr<Duty> make_console_duty(DutyContext const& context, DutyPost& post);

// The duty "alerts": it records an event when a problem in status begins or ends, and answers the request "test".
std::unique_ptr<Duty> make_alerts_duty(DutyContext const& context, DutyPost& post);

// The duty "procedure" carries the actions of a procedure to this node, and reports a journal whose runner is gone.
// It also answers for "data" and "adoption". Its table of routes says which job performs a request, and when.
std::unique_ptr<Duty> make_procedure_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd
