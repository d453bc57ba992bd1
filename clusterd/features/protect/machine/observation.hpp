// Watches running units on this machine, and finds the rest of their application. It changes nothing, blocks, and throws Stop.
#pragma once

#include "clusterd/features/protect/machine/inventory.hpp"
#include "clusterd/features/protect/machine/needs.hpp"

namespace clusterd::applications {

// The real names of the running units. A unit that only starts others is replaced by them, and added to `wrappers`.
Texts running_units(Texts const& names, Texts& wrappers);

// `units` come from running_units(). Facts::units also has the other services that are part of the application.
Facts observe(Texts const& units, ProtectOptions const& requested, Spec const& spec);

// The quick part of observe(): nothing starts in the sandbox, no job is found, and the cluster's filesystems are left out.
Facts observe_state(MachineInventory const& inventory, Texts const& units, ProtectOptions const& requested, Spec const& spec);

// A program outside `units` that has a file open for writing in one of the directories, as a clause. Otherwise it is empty.
std::string other_writer_in(Texts const& directories, Names const& units);

}  // namespace clusterd::applications
