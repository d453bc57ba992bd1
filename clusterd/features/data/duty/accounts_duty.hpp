// The duty "accounts": it exchanges the record of <accounts> with the peer, and holds a group's programs back until this node
// has applied the newest record that it can get.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

std::unique_ptr<Duty> make_accounts_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd
