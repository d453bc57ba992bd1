// The duty `holds`: what systemd and its users must know about the units of protected groups (docs/internals/holds.md).
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

std::unique_ptr<Duty> make_holds_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd
