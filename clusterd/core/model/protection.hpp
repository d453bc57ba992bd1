// What keeps a node that has lost a group from going on with the group's shared disks, once its own guard can't see to it (frozen, dead, a kernel that
// hangs and wakes up). For status, and for what a configuration has to say (config/). Pure.
#pragma once

#include "clusterd/core/model/spec.hpp"

namespace clusterd {

enum class Protection : std::uint8_t {
    permit,       // nothing but that guard
    watchdog,     // the machine resets itself, which may be later than the other node's takeover
    fence,        // the group is taken over only once that node is off
    reservation,  // the disk refuses its writes from the takeover on
};

// `disk` with protection="reservation", or what depends on one, by whatever steps.
bool rests_on_reservation(GroupSpec const& group, ResourceSpec const& resource);

// What a mirrored disk (DRBD) bears: a node that lost it writes to its own copy alone.
bool rests_on_mirror(GroupSpec const& group, ResourceSpec const& resource);

bool has_shared_disk(GroupSpec const& group);

// protection="fence": it doesn't end by itself with its node's permit, so its group is taken from a lost node only once that is off (fencing.hpp).
bool waits_for_fence(ResourceSpec const& resource);
bool waits_for_fence(GroupSpec const& group);  // any of it

// The weakest of its disks and filesystems counts; a group without any has the watchdog or the permit.
Protection protection_of(GroupSpec const& group, bool watchdog);

}  // namespace clusterd
