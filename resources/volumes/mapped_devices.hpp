// What sysfs shows about device-mapper devices. No device is opened, so a dead disk cannot block these functions.
#pragma once

#include "clusterd/platform/guard/objects.hpp"

#include <optional>
#include <string>
#include <vector>

namespace clusterd {

struct MappedDevice {
    std::string node;  // The kernel's name, such as dm-3.
    std::string name;  // The name in /dev/mapper.
};

std::vector<MappedDevice> mapped_devices(guard::ObjectKind kind, std::string const& name);

// The kernel's name of the block device at the path. Empty if there is no block device.
std::string block_node_of(std::string const& path);

// Whether `upper` is the device `lower`, or is stacked on that device.
bool is_stacked_on(std::string const& upper, std::string const& lower);

// The system directory, or "swap", for which this node uses one of the devices. The guard must never cut off such a device.
std::optional<std::string> system_use_of(std::vector<MappedDevice> const& devices);

}  // namespace clusterd
