// The way to the paths of one set. Every name is opened relative to its directory and without following links, so nothing in the
// tree can lead out of it. Unlike openat2, this also works under the system call filters of container managers.
#pragma once

#include "clusterd/features/data/machine/files/disk/disk.hpp"

namespace clusterd::files {

struct Place {
    UniqueFd directory;  // It is empty if a directory on the way is missing, or is no directory.
    std::string name;
    std::string shown;
};

class Tree {
public:
    // Links in the set's own path are followed only if they belong to root or to clusterd's user.
    explicit Tree(std::string const& path);

    std::string const& real_path() const { return real_path_; }
    Place place(std::string const& path) const;
    // The real paths of the directories above the set, nearest first and without "/".
    std::vector<std::string> parents() const;

private:
    std::string real_path_;
};

// Empty if the directory does not exist, or if its path contains a link.
UniqueFd open_real_directory(std::string const& path);

}  // namespace clusterd::files
