// Sees to it that nobody gains access to a group's files on either node, through their parents, their mount or a Unix group.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

// Its verbs take an AccessOrder, and answer with an AccessReport. "describe" has only this node's facts, and "compare" first asks
// for the peer's.
std::unique_ptr<Duty> make_access_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd
