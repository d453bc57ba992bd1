// The duties of the feature data. all_duties.cpp gives them their names.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd {

// Sees to it that nobody gains access to a group's files on either node, through their parents, their mount or a Unix group.
// Its verbs take an AccessOrder, and answer with an AccessReport. "describe" has only this node's facts, and "compare" first asks
// for the peer's.
std::unique_ptr<Duty> make_access_duty(DutyContext const& context, DutyPost& post);

// The duty "accounts": it exchanges the record of <accounts> with the peer, and holds a group's programs back until this node
// has applied the newest record that it can get.
std::unique_ptr<Duty> make_accounts_duty(DutyContext const& context, DutyPost& post);

// The duty "backups". It warns of a backup job of this node that would miss a group's data.
std::unique_ptr<Duty> make_backups_duty(DutyContext const& context, DutyPost& post);

// The duty "disk-positions". It remembers the position of each shared filesystem, and has the standby look for the owner's.
// Its verb "accept" takes {"resource": NAME}, and lets the next start serve an older disk.
std::unique_ptr<Duty> make_disk_positions_duty(DutyContext const& context, DutyPost& post);

// The duty that keeps files equal on both nodes (docs/reference/files.md). A job does the work (features/data/machine/files). The
// duty tells the job who owns each group, and carries its messages, its findings and the operator's requests.
std::unique_ptr<Duty> make_files_duty(DutyContext const& context, DutyPost& post);

// The duty "mirror". It starts DRBD for the mirrors that `clusterctl add mirror` has made, has a MirrorKeeper for every mirror, and
// lets root perform the steps of messages/mirror_step.hpp with the verb "step".
std::unique_ptr<Duty> make_mirror_duty(DutyContext const& context, DutyPost& post);

// The duty "seals". It lifts the seal from the mount point of a <filesystem> that has left the configuration.
std::unique_ptr<Duty> make_seals_duty(DutyContext const& context, DutyPost& post);

// The duty "storage". It watches the storage below this node's databases, mirrors and copied directories, names a fault in status,
// and tells the core, which decides what follows (core/copies/storage_health.hpp).
std::unique_ptr<Duty> make_storage_duty(DutyContext const& context, DutyPost& post);

namespace copying {
// The duty `copies`: it runs the job that copies each <data storage="copy">, and keeps the promise of loss_bound.hpp.
std::unique_ptr<Duty> make_copies_duty(DutyContext const& context, DutyPost& post);
}  // namespace copying

}  // namespace clusterd
