// The survey and the steps of `clusterctl grow`, which enlarges a mirror or a shared filesystem while it is in use.
#pragma once

#include "clusterd/features/data/model/messages/growth.hpp"
#include "clusterd/features/data/model/messages/mirror_step.hpp"
#include "clusterd/operations/procedures/runner.hpp"

namespace clusterd::procedures {

// The mirror and the filesystem that a <data>, <filesystem> or <mirror> stands for, and their owner. No size is set.
StorageGrowth storage_named(Spec const& spec, Status const& status, std::string const& name);

// The nodes whose halves grow now.
std::vector<Machine*> growing_nodes(MachinePair& pair, StorageGrowth const& storage);
// Throws Stop with `code` unless the node's half can have that size.
void require_room_for(Machine& node, MirrorRecord record, std::int64_t bytes, int code);

struct GrowthSurvey {
    StorageGrowth plan;
    std::string without_growth = {};  // If nothing can grow, this says why.
};

// Rescans the disks, and changes nothing else. `file_bytes` is the wanted size of a mirror's files or logical volumes, or 0.
GrowthSurvey survey_growth(MachinePair& pair, StorageGrowth storage, std::int64_t file_bytes);

// Nothing can shrink, so only reserved space is taken back. After any step, the mirror works and a new survey finds the rest.
Procedure growth_procedure(StorageGrowth const& plan);

}  // namespace clusterd::procedures
