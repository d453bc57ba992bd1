// The duty "standby-writes" names a file that was written to the path of a <data> on the standby, where the group never sees it.
// That is only a note, because the scripts of packages write there too.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

std::unique_ptr<Duty> make_standby_writes_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd
