// Enlarges this node's half of a mirror (docs/internals/mirrors.md). Every function throws std::runtime_error.
#pragma once

#include "clusterd/features/data/model/messages/mirror_step.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

namespace clusterd::mirrors {

// The record's file or logical volume need not exist.
MirrorRoom room_of_half(MirrorRecord const& record);
std::int64_t bytes_of_drbd_device(MirrorRecord const& record);

// These are the steps of the same names. A mirror that was made by hand has no record.
void reserve_for_half(MirrorRecord const& record, std::int64_t bytes);
void enlarge_half(MirrorRecord const& record, std::int64_t bytes);
void resize_mirror(MirrorRequest const& request, std::optional<MirrorRecord> const& record);

// Call it before a forced disconnection. When DRBD 8.4 gets the standby's new size, the primary's receiver waits for the writes in
// flight. A disconnection would wait for the receiver, with the lock that is needed to let those writes continue.
void require_no_wait_for_size(std::string const& mirror);

// DRBD does not copy the new part, which begins with its old metadata, and a verification would report that. Call it on the owner
// of a group's volume, and hold the lock until its filesystem has grown.
void zero_old_metadata(std::string const& mirror, std::string const& device);
UniqueFd lock_growth();

}  // namespace clusterd::mirrors
