// The duty "procedure" carries the actions of a procedure to this node, and reports a journal whose runner is gone.
// It also answers for "data" and "adoption". Its table of routes says which job performs a request, and when.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

std::unique_ptr<Duty> make_procedure_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd
