// Audits each database whose primary is on this node, and has the peer check what the server needs from its machine.
//
// The verb "now" audits on both nodes, and answers with a DatabaseAudit that has all findings, including the acknowledged ones.
// The verb "exists" does nothing, and fails on a node with an older version.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

std::unique_ptr<Duty> make_audit_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd
