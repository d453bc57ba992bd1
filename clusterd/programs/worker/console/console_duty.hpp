// The duty "console" does the web console's work on either node. Its verbs are `log`, `units`, `enable` and `disable`.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

std::unique_ptr<Duty> make_console_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd
