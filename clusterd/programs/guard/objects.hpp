// The guard's table of objects outside its cgroups: containers, virtual machines, device-mapper devices, and mounts that cannot be
// shut down. A driver names the object before creating it (clusterd/platform/guard/objects.hpp), and a resource has at most one.
//
// The guard needs neither the container engine nor libvirt nor LVM to end an object. It kills guests itself. Everything that may
// block on a device or a server is done by one child for each object.
#pragma once

#include "clusterd/platform/guard/objects.hpp"
#include "clusterd/platform/guard/protocol.hpp"
#include "clusterd/programs/guard/util.hpp"

#include <sys/types.h>

namespace clusterd::guard {

inline constexpr std::size_t max_objects = 256;
inline constexpr std::size_t max_object_name = 400;

struct OwnedObject {
    enum class State : std::uint32_t { starting, active, banned };

    Name resource;  // It is empty in a free entry.
    Text<max_object_name + 1> name;
    ObjectKind kind = ObjectKind::container;
    State state = State::starting;
    bool present = false;             // This is the result of the last search for a guest.
    bool was_gone = false;            // The last search did not find this banned guest, so its return is logged.
    bool unconfigured = false;        // The entry is freed when `expected_until` has passed.
    std::int64_t expected_until = 0;  // Until then, a start of this banned guest may still be in progress in a daemon.
    pid_t child = 0;                  // This child is ending the object.
    std::uint64_t starter = 0;        // This client has announced the start. The member is not kept across a reload.
};

// ---- objects.cpp
void do_track_object(int slot, std::uint64_t id, Unpacker& request);
bool any_object_may_run();
bool all_running_objects(bool (*holds)(char const* resource));  // A free entry has an empty name.
int count_guests_of(char const* resource);
void kill_guest_of(char const* resource);
void freeze_guests();  // Those that freeze.hpp lists.
// The parts of an emergency stop. end_objects() bans and kills the guests, starts the children, and returns at once.
void end_objects();
struct ObjectCounts {
    int guests = 0;
    int volumes = 0;
    int mounts = 0;
};
ObjectCounts count_ending_objects();  // These are the objects that the last call of end_objects() has found.
void name_remaining_objects(Line& names);
void forget_ended_objects();
bool ends_an_object(pid_t pid);
// podman's processes descend from the guard. An emergency stop spares those of a frozen container, the monitor that records a
// container's exit, and the name server of the containers' networks.
bool must_stay_for_a_container(pid_t pid);
void object_child_died(pid_t pid);
bool is_object_mount_point(char const* point);
// Kills the banned guests that run. It is called at every turn of the loop, which must come again by next_guest_search().
void kill_banned_guests(std::int64_t now);
std::int64_t next_guest_search();
// A line for the resource's record or for a reload. It is empty if there is nothing that the next guard has to know.
using ObjectLine = Text<640>;
ObjectLine object_record_of(char const* resource);
void write_objects(FILE* file);
bool read_object(char const* line);
// Ends the objects that read_object() took from a dead guard's records. False if one remains, which is logged.
bool sweep_objects();
void release_free_objects();

// ---- guests.cpp
// Sets `present` in each guest of the table, and kills the guests for which `must_die` returns true. `found` gets each
// cgroup of a container.
void search_guests(OwnedObject* begin, OwnedObject* end, bool (*must_die)(OwnedObject& guest),
                   void (*found)(char const* resource, char const* cgroup) = nullptr);

// ---- storage_stop.cpp
bool storage_is_present(OwnedObject const& object);
pid_t start_ending_storage(OwnedObject const& object);  // The child exits within seconds, unless a device hangs.

}  // namespace clusterd::guard
