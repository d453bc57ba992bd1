// Measures the downtime of a group's NFS clients. The server accepts connections long before it lets them open files, so the new
// owner waits for the end of the grace period, in the job `nfs-grace`.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd::clients {

std::unique_ptr<Duty> make_nfs_grace_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd::clients
