// The duties for routine work with running servers.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

// Each request has the body {"resource": NAME}.
//   reload    The resource reads its configuration again on this node. The answer's "reloaded" is false if it has no way to do so.
//   restart   A replica's server restarts on this node. The answer comes when it has stopped.
//   handover  NAME is a group. Its primary passes on its settings, and the answer's "uncopied" names what a move would leave
//   behind.
std::unique_ptr<Duty> make_servers_duty(DutyContext const& context, DutyPost& post);

// Serves the `http-port` of each replicated resource.
std::unique_ptr<Duty> make_role_ports_duty(DutyContext const& context, DutyPost& post);

// Orders the comparisons of `compare-every`, and adds the result of any comparison to the status.
std::unique_ptr<Duty> make_comparisons_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd
