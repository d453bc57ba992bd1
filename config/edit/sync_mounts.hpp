// The mount option `sync`, with which a filesystem acknowledges only what is on its disk. Pure.
#pragma once

#include "clusterd/core/model/spec.hpp"

namespace clusterd::editing {

// The group's disk filesystems without that option that hold one of the paths, also as the storage of a <data>.
std::vector<std::string> unsynced_filesystems(GroupSpec const& group, std::vector<std::string> const& paths);

// `filesystems` are names of resources.
std::string with_sync_option(std::string const& xml, std::vector<std::string> const& filesystems);

}  // namespace clusterd::editing
