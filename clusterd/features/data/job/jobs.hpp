// The jobs of the feature data. all_jobs.cpp gives them their names.
#pragma once

#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd {

// The job that keeps files equal. It runs a SetKeeper for each set, and is replaced when the sets change.
void run_files_job(JobChannel& channel);

// Gets a files::JobSetup, and removes the private keys among the versions of all other sets.
void run_former_files_job(JobChannel& channel);

// The job "mirror": it performs one step of messages/mirror_step.hpp on this node.
void run_mirror_job(JobChannel& channel);

// Measures the free space of filesystems (features/data/duty/space_duty.hpp).
void run_space_job(JobChannel& channel);

// The job "disk-position". Its order is a device, a mount point and a position. It writes a later position there, or, without a
// mount point, looks for the given one on the device.
void run_disk_position_job(JobChannel& channel);

// The job of the duty "seals". Its order is the list of the cluster's mount points.
void run_seals_job(JobChannel& channel);

// The job "grow" (duty/volume_grower.hpp). Its order is a list of the daemon's socket, a <filesystem> and a percentage.
void run_grow_job(JobChannel& channel);

// The job "storage" (messages/storage_watch.hpp). Each place has a thread, which may hang. The main thread touches no disk.
void run_storage_job(JobChannel& channel);

namespace accounts {
// The job "accounts": it watches the local accounts, keeps the record, and applies it (messages/accounts.hpp).
void run_accounts_job(JobChannel& channel);
}  // namespace accounts

namespace backups {
// Both answer a FindBackups: the first for the duty "backups", and the second for a plan.
void run_backups_job(JobChannel& channel);
void offer_backup_search(procedures::Performer& performer);
}  // namespace backups

namespace copying {
// The job `copies`, which sends and receives the moments of all <data storage="copy"> for the duty of the same name.
void run_copies_job(JobChannel& channel);
}  // namespace copying

namespace procedures {
// Performs the actions of wire/actions/data.hpp on directories.
void offer_data_actions(Performer& performer);
}  // namespace procedures

namespace disks {
// This node's part of `clusterctl add filesystem` (features/data/model/messages/shared_disks.hpp).
void offer_disk_actions(procedures::Performer& performer);
}  // namespace disks

namespace mirrors {
// The job "mirror-watch": it follows DRBD for one mirror, and performs the orders of messages/mirror_watch.hpp.
void run_watch_job(JobChannel& channel);
// This node's side of the actions in features/data/model/messages/growth.hpp.
void offer_growth_actions(procedures::Performer& performer);
}  // namespace mirrors

}  // namespace clusterd
