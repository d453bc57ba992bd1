// The steps of `add filesystem`.
#pragma once

#include "clusterd/features/data/model/messages/shared_disks.hpp"
#include "clusterd/operations/procedures/runner.hpp"

namespace clusterd::procedures {

// What only the first run needs.
struct FilesystemMeans {
    SharedDisk source = {}, target = {};  // As the plan has found the disk on each node.
    Texts lacking_mount_point = {};       // Nodes.
    std::string new_uuid = {};            // The disk is formatted if it is set.
    std::uint64_t trial_key = 0;          // Reservations are tested if it is set.
    std::string active = {}, proposed = {};
};

Procedure filesystem_procedure(FilesystemAddition const& plan, FilesystemMeans const& means = {});

}  // namespace clusterd::procedures
