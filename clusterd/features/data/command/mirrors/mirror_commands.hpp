// The commands that manage the disks of a mirror on both nodes (docs/reference/types/mirror.md).
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool {

void add_mirror_creation(Syntax const& add, Options const& options, Chosen& chosen);    // add mirror
void add_mirror_restore(Syntax const& mirror, Options const& options, Chosen& chosen);  // mirror restore
void add_mirror_release(Syntax const& mirror, Options const& options, Chosen& chosen);  // mirror release
void add_grow(Syntax const& app, Options const& options, Chosen& chosen);

// `copy verify`. It returns false unless the name is that of a mirror, or of a filesystem or directory on one.
bool verify_mirror(Options const& options, std::string const& name);

// `mirror convert`, for this node's half. It returns the exit code.
int convert_mirror(Options const& options, std::string const& mirror);

// The part of `mirror accept-loss` for a half of this node that went backwards. It returns false if there is no such half.
bool accept_restored_half(Options const& options, std::string const& mirror);

}  // namespace clusterd::tool
