// The one list of the software that a node needs for a group's resources. `protect`, `replace-node` and status all use it.
//
// It is read from this machine: the files of the units, the programs that the servers have loaded, and the commands in the
// configuration. observation.hpp adds what an application uses beyond that. All functions block, unless they are marked as pure.
#pragma once

#include "clusterd/features/protect/machine/inventory.hpp"

namespace clusterd::applications {

struct NamedSoftware {
    Names units = {};     // Those that are resources.
    Names programs = {};  // Names or paths.
};

// What the configuration names for the node, and the tools that its drivers run. Without a group, it is for the whole node.
// Without a node, it is what both nodes need. Pure.
NamedSoftware named_software(Spec const& spec, std::optional<NodeIndex> node, GroupSpec const* group = nullptr);

// The paths of those files that this machine has. Each package that the resources need has at least one of them.
Names software_files(MachineInventory const& inventory, Spec const& spec, std::optional<NodeIndex> node,
                     GroupSpec const* group = nullptr);

// The packages of those that both nodes need.
Names packages_of_group(MachineInventory const& inventory, Spec const& spec, GroupSpec const& group);

}  // namespace clusterd::applications
