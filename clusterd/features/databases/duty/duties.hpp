// The duties of the feature databases. all_duties.cpp gives them their names.
#pragma once

#include "clusterd/duties/action_order.hpp"
#include "clusterd/duties/duty.hpp"

namespace clusterd {

// Audits each database whose primary is on this node, and has the peer check what the server needs from its machine.
// The verb "now" audits on both nodes, and answers with a DatabaseAudit that has all findings, including the acknowledged ones.
// The verb "exists" does nothing, and fails on a node with an older version.
std::unique_ptr<Duty> make_audit_duty(DutyContext const& context, DutyPost& post);

// The duty "hand-back" returns the servers that a rolled-back configuration had adopted to their units
// (docs/internals/hand-back.md).
// The verb "unit" takes a UnitRequest with the step inspect, retire or vacate. The verb "rollback" succeeds when the previous
// configuration may be applied.
std::unique_ptr<Duty> make_hand_back_duty(DutyContext const& context, DutyPost& post);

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

// The steps of wire/database_step.hpp, which the duty "procedure" carries.
ActionOrder order_database_step(DutyContext const& context, std::string const& body);

}  // namespace clusterd
