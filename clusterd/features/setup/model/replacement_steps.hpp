// The steps that bring a blank machine into a running pair. The first node is the survivor, and the second is the new machine.
#pragma once

#include "clusterd/features/setup/model/new_pair.hpp"

namespace clusterd::procedures {

struct NodeReplacement {
    StoredSetup stored = {};
    Texts credentials = {};  // The paths of the files that are copied before clusterd starts.
    Texts units = {};        // They are stopped and disabled on the new machine.
    std::string xml = {};
    std::optional<VotePlace> vote = {};  // A vote that the survivor has lost too is not checked.
    Duration permit{};
    int port = link_port;
    Texts mirror_disks = {};  // For example "/dev/vdb for the mirror files".
    Texts mirror_packages = {};
    Texts drawn_groups = {};
    Texts programs = {};      // The units and programs that no package provides. They are copied with the credentials.
    bool is_resumed = false;  // The new node may have been the owner since, and then has the newer files.

    // The steps fill these in.
    Texts warnings = {};
    Texts remaining = {};  // The commands of clusterctl that are left to the operator.
    bool lacks_files = false;
    bool ready = false;
};

Procedure replacement_procedure(NodeReplacement& order);

}  // namespace clusterd::procedures
