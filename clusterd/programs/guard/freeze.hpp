// The resources that an emergency stop freezes in place of killing them (docs/internals/protocol.md, "Freezing").
//
// The worker lists them in advance, and only its order thaws them, under a permit. They are killed if the worker ends or drops them
// from the list, if another program thaws one, and after a time limit. The rest of the stop spares them and their mounts.
// Meanwhile their sockets are silent (silence.hpp), and the processes of units are out of systemd's reach (parking.hpp).
#pragma once

#include "clusterd/platform/guard/protocol.hpp"
#include "clusterd/programs/guard/util.hpp"

#include <sys/types.h>

namespace clusterd::guard {

void do_may_freeze(Unpacker& request);
void do_thaw();
// Empties the list. If anything is frozen, an emergency stop kills it.
void give_up_freeze(char const* reason);
bool freeze_listed(std::int64_t now);  // The first part of an emergency stop. True if a freeze has begun.
void silence_frozen();                 // Its last part. It also lists the cgroups for the worker (platform/guard/frozen_list.hpp).
void watch_frozen(std::int64_t now);   // It is called at every turn of the loop.

bool would_freeze_all();  // Something is listed, and no mount, guest, volume or process would be killed beside it.
bool any_frozen();
bool is_frozen(char const* resource);
bool is_frozen_cgroup(char const* path);  // The guard has frozen this very cgroup, and not an earlier one of that name.
bool is_in_frozen_cgroup(pid_t pid);      // Among the guard's own cgroups.
// For the search of a container's cgroup while freeze_listed() runs.
void freeze_cgroup_of(char const* resource, char const* path);
void forget_frozen_list();  // A guard that was killed has left it.
void release_free_freezables();

}  // namespace clusterd::guard
