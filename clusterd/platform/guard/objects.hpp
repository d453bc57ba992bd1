// Objects outside the guard's cgroups that the guard ends with the permit: what a driver tells the guard about such an object, and
// how both recognise device-mapper devices. The guard includes this file, so it uses only libc.
#pragma once

#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>
#include <array>
#include <cstdint>
#include <cstdio>
#include <cstring>

namespace clusterd::guard {

// The numbers are part of the guard's protocol and of its records, so new kinds are added at the end.
enum class ObjectKind : std::uint32_t {
    container,      // The name is the container's id, which is part of the name of the container's cgroup.
    machine,        // The name is the path of a pid file that the machine's process keeps locked.
    mapping,        // The name is that of a device-mapper device.
    volume_group,   // The name is that of an LVM volume group, spelled as in the names of its device-mapper devices.
    mount,          // The name is a mount point.
    network_mount,  // The name is a mount point, and the requests that wait for the server may be aborted.
};
inline constexpr std::uint32_t object_kinds = 6;

// A guest is started by a daemon, which may complete a start after the driver is gone.
inline bool is_guest(ObjectKind kind) {
    return kind == ObjectKind::container || kind == ObjectKind::machine;
}

enum class ObjectAction : std::uint32_t {
    query,    // Changes nothing, and ignores the kind and the name. The answer about a container may be 100 ms old.
    start,    // The object is about to be created. Refused without a permit.
    found,    // The object may exist already. A guest that does not run, or runs without a permit, is banned.
    stopped,  // A guest is banned: the guard kills the guest whenever it appears, until the next start. Other objects are
              // forgotten.
    forget,   // The resource is no longer configured. Only a banned guest is forgotten.
};
inline constexpr std::uint32_t object_actions = 5;

struct ObjectStatus {
    bool recorded = false;  // The guard has an object for the resource.
    bool present = false;   // That object exists now.
    bool banned = false;
    bool supported = true;  // False if the guard is of a version that knows no objects.
};

inline bool is_device_of(ObjectKind kind, char const* name, char const* device) {
    std::size_t const length = std::strlen(name);
    if (std::strncmp(device, name, length) != 0) return false;
    if (kind == ObjectKind::mapping) return device[length] == 0;
    // A doubled hyphen continues the name of another volume group.
    return device[length] == '-' && device[length + 1] != '-' && device[length + 1] != 0;
}

using MappedName = std::array<char, 130>;

// `node` is the kernel's name of a block device, such as dm-3. The result is empty if the device mapper does not provide it.
inline MappedName mapped_name_of(char const* node) {
    MappedName name{};
    std::array<char, 300> path{};
    std::snprintf(path.data(), path.size(), "/sys/block/%.255s/dm/name", node);
    int const file = open(path.data(), O_RDONLY | O_CLOEXEC);
    if (file < 0) return name;
    ssize_t const size = read(file, name.data(), name.size() - 1);
    close(file);
    if (size > 0) name[static_cast<std::size_t>(size) - 1] = 0;  // This removes the newline.
    return name;
}

// Calls visit(kernel's name, device-mapper name) for each device of the object that `directory` lists. No device is opened.
template <class Visit>
void for_each_mapped_device(ObjectKind kind, char const* name, Visit visit, char const* directory = "/sys/block") {
    DIR* const listing = opendir(directory);
    if (listing == nullptr) return;
    while (dirent const* const entry = readdir(listing)) {
        if (std::strncmp(entry->d_name, "dm-", 3) != 0) continue;
        MappedName const device = mapped_name_of(entry->d_name);
        if (is_device_of(kind, name, device.data())) visit(static_cast<char const*>(entry->d_name), device.data());
    }
    closedir(listing);
}

}  // namespace clusterd::guard
