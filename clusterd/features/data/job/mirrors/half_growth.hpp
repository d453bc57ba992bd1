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

// No filesystem may grow into blocks that resize_mirror() is about to zero.
UniqueFd lock_growth();

}  // namespace clusterd::mirrors
