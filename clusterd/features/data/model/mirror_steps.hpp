// The steps of `add mirror`, `mirror restore` and `mirror release`.
#pragma once

#include "clusterd/features/data/model/messages/mirrors.hpp"
#include "clusterd/operations/procedures/runner.hpp"

namespace clusterd::procedures {

// What only the first run of `add mirror` needs.
struct MirrorMeans {
    PrepareMirror source = {}, target = {};
    std::string source_change = {}, target_change = {};
    std::int64_t shrinks_by = 0;             // Bytes of the filesystem that the source keeps.
    std::string active = {}, proposed = {};  // The configurations.
    std::string filesystem = {};             // Two new files get it through DRBD, and need no synchronisation.
    std::string link_change = {};
};

Procedure mirror_procedure(MirrorAddition const& plan, MirrorMeans const& means = {});
// Without a new half, the two disks are only connected again.
Procedure restoration_procedure(MirrorRestoration const& plan, std::optional<PrepareMirror> const& half = {});
Procedure release_procedure(MirrorRelease const& plan);

void await_mirror_connection(MachinePair& pair, std::string const& node, MirrorRecord const& record, Duration timeout);

}  // namespace clusterd::procedures
