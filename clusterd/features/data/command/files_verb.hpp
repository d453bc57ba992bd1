// `clusterctl files diff`, `push`, `log` and `revert`.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool {

struct FilesPush {
    std::string name = {};  // If empty, all sets are pushed.
    std::string from = {};  // If empty, this node.
    bool yes = false;
    bool force = false;
    std::vector<std::string> paths = {};
};

// Shows what would be replaced, asks, and copies. Returns the exit code.
int push_files(Options const& options, FilesPush const& push);
void add_files(Syntax const& app, Options const& options, Chosen& chosen);

}  // namespace clusterd::tool
