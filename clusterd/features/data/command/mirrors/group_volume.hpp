// A group's volume for <data>: a <mirror> in a preallocated file on each node, with its <filesystem>. Failures are thrown as Stop.
#pragma once

#include "clusterd/programs/clusterctl/procedures/daemon_pair.hpp"
#include "config/edit/edits.hpp"

namespace clusterd::tool {

// Why the pair cannot have such a volume, such as "on beta, drbdadm is missing. Install the package drbd-utils". It is empty if
// the pair can. The size is not considered.
std::string obstacle_to_volume(procedures::MachinePair& pair);

// A size that leaves room for the growth of so much data.
std::int64_t volume_size_for(std::int64_t data_bytes);

struct VolumeOptions {
    std::string group;       // It is created unless it exists.
    std::int64_t bytes = 0;  // The size of each node's file.
};

struct VolumePlan {
    std::string filesystem = {};    // The name of the new <filesystem>.
    std::string mount = {};         // It lies below /var/lib/clusterd-data.
    std::int64_t usable_bytes = 0;  // A cautious estimate of what the filesystem will hold.
    editing::Edit edit = {};        // The configuration with the two new resources. Only order="listed" restarts others.
    // changes_of() gives the sentences of the plan. After run_procedure(), the group's owner has mounted the filesystem.
    procedures::Procedure procedure = {};
};

// Checks both nodes, including their free space, and changes nothing. No procedure may be unfinished (settle_addition).
VolumePlan plan_volume(DaemonPair& pair, VolumeOptions const& requested);

}  // namespace clusterd::tool
