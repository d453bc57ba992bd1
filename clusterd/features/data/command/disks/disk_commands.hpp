// The commands for filesystems on shared disks, and for quotas (docs/reference/types/filesystem.md).
#pragma once

#include "clusterd/operations/procedures/pair.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool {

void add_filesystem_addition(Syntax const& add, Options const& options, Chosen& chosen);  // add filesystem
void add_quota(Syntax const& app, Options const& options, Chosen& chosen);

// Throws Stop unless both nodes can enforce quotas on this type of filesystem.
void require_quotas(procedures::MachinePair& pair, std::string const& type);

void add_repair(Syntax const& app, Options const& options, Chosen& chosen);

}  // namespace clusterd::tool
