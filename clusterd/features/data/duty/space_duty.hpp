// The duty "space". It warns before a filesystem with a group's data is full, and adds the sizes to GroupStatus::data.
// Its measurements also drive volume_grower.hpp and damage_watch.hpp.
// A job does the measuring, because statvfs can wait for a disk that hangs.
#pragma once

#include "clusterd/duties/duty.hpp"
#include "clusterd/features/data/model/messages/space.hpp"

namespace clusterd {

std::unique_ptr<Duty> make_space_duty(DutyContext const& context, DutyPost& post);

enum class Shortage : std::uint8_t { none, bytes, inodes };
// A shortage that was `reported` lasts until there is a margin, so that its warning does not come and go.
Shortage shortage_of(FilesystemSpace const& space, bool reported);

}  // namespace clusterd
