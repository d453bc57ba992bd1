// The logical volume that clusterd creates below a mirror. All failures throw std::runtime_error.
#pragma once

#include "clusterd/features/data/model/messages/mirror_step.hpp"

namespace clusterd::mirrors {

bool lacks_logical_volume(MirrorRecord const& record);
// The blank disk that the volume would be. It fails unless the volume group has room, and is this node's own.
MirrorDisk plan_logical_volume(MirrorRecord const& record, MirrorSurroundings const& surroundings);
void create_logical_volume(MirrorRecord const& record);
// It removes only a volume that has the tag with the mirror's id.
void remove_logical_volume(MirrorRecord const& record);

MirrorRoom room_of_logical_volume(MirrorRecord const& record);
// Holds zeroed extents for the volume to reach `bytes`, in a second volume. If it has reached that, they are freed.
void reserve_extents(MirrorRecord const& record, std::int64_t bytes);
void extend_logical_volume(MirrorRecord const& record, std::int64_t bytes);
// Takes back an extension that DRBD has not used, because DRBD looks for its metadata at the end. The volume is not in use.
void trim_volume_to_metadata(MirrorRecord const& record);

}  // namespace clusterd::mirrors
