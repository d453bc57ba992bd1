// The files with passwords, keys and certificates that a configuration names. Pure.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "config/telling.hpp"

#include <string>
#include <vector>

namespace clusterd {

struct CredentialFile {
    std::string path;
    bool may_differ = false;  // Each node may have its own, so it is only ever copied to a node that lacks it.
    bool operator==(CredentialFile const&) const = default;
};

// Sorted by path. It leaves out the files that only one node needs, and those on a filesystem that the cluster mounts.
std::vector<CredentialFile> credential_files(Spec const& spec, Telling const& telling);

// The path is on a filesystem that the cluster mounts, so it comes with the group.
bool is_on_cluster_mount(Spec const& spec, std::string const& path);

}  // namespace clusterd
