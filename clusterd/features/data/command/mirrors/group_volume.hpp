// A group's volume for <data>: a <mirror> with its <filesystem>. Its *place* on each node is a preallocated file in the usual
// folder (an empty text) or in a directory, a volume group, or an empty disk. Failures are thrown as Stop.
#pragma once

#include "clusterd/programs/clusterctl/procedures/daemon_pair.hpp"
#include "config/edit/edits.hpp"

namespace clusterd::tool {

// Turns the storage "mirror:PLACE" into "mirror", and returns the place.
std::string take_volume_place(std::string& storage);
// Such as "in the volume group vg0".
std::string volume_place_text(std::string const& place);
// Fails unless both nodes have that room in the place, and it lies outside the `directories` and the cluster's storage.
void require_volume_place(procedures::MachinePair& pair, std::string const& place, std::int64_t bytes, Spec const& spec,
                          procedures::Texts directories);

// Why the pair cannot have such a volume, such as a kernel without DRBD. It is empty if the pair can, also if the plan must
// first install DRBD's tools. The size is not considered.
std::string obstacle_to_volume(procedures::MachinePair& pair, std::string const& place);

// A size that leaves room for the growth of so much data.
std::int64_t volume_size_for(std::int64_t data_bytes, std::int64_t entries = 0);

struct VolumeSize {
    std::int64_t bytes = 0;
    std::int64_t ceiling = 0;  // It is 0 unless the volume grows by itself.
};
// For a user who has given no size. require_volume_place() has accepted what the data has `needed`.
VolumeSize default_volume_size(procedures::MachinePair& pair, std::string const& place, std::int64_t needed);
// A sentence, or an empty text.
std::string ceiling_text(std::int64_t ceiling);

struct VolumeOptions {
    std::string group;         // It is created unless it exists.
    std::int64_t bytes = 0;    // The size of each node's file or logical volume.
    std::int64_t entries = 0;  // So many files and directories must fit.
    std::string place = {};
    bool grows = false;
};

struct VolumePlan {
    std::string filesystem = {};    // The name of the new <filesystem>.
    std::string mount = {};         // It lies below /var/lib/clusterd-data.
    std::int64_t usable_bytes = 0;  // A cautious estimate of what the filesystem will hold.
    editing::Edit edit = {};        // The configuration with the two new resources. Only order="listed" restarts others.
    // changes_of() gives the sentences of the plan. After run_procedure(), the group's owner has mounted the filesystem.
    procedures::Procedure procedure = {};
    std::string link = {};   // For a plan that does not list the steps: where DRBD's traffic goes.
    std::int64_t bytes = 0;  // What it takes on each node.
};

// Checks both nodes, including their free space, and changes nothing. No procedure may be unfinished (settle_addition).
VolumePlan plan_volume(DaemonPair& pair, VolumeOptions const& requested);

// VolumePlan::link for a pair that does not run yet.
std::string link_of_first_volume(Spec const& spec);

}  // namespace clusterd::tool
