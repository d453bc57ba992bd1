// Reads a set's files into a manifest, and their contents into the archive. A file is read again only if its inode has changed.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/features/data/machine/files/disk/archive.hpp"
#include "clusterd/features/data/machine/files/disk/metadata.hpp"
#include "clusterd/features/data/machine/files/disk/tree.hpp"

#include <array>
#include <unordered_map>

namespace clusterd::files {

struct Scan {
    Manifest manifest = {};
    Paths mounts = {};
    std::vector<Entry> parents = {};
    std::string linked_directory = {};  // The real directory of the set, if a symbolic link leads to it.
    std::string too_long = {};          // One of the paths that were left out because of their length.
};

// Called for each directory before it is listed.
using DirectoryVisitor = std::function<void(int fd, std::string const& path)>;

// It changes with each change of an inode.
using Stamp = std::array<std::uint64_t, 4>;

class Scanner {
public:
    Scanner(FilesSpec files, Archive& archive, DirectoryVisitor visitor);
    Scan scan();
    void forget() { known_.clear(); }

private:
    struct Known {
        Stamp stamp = {};
        Entry entry = {};
    };
    struct Walk;
    void visit(Walk& walk, int directory, std::string const& name, std::string const& path);
    void visit_directory(Walk& walk, int parent, std::string const& name, std::string const& path);

    FilesSpec files_;
    Archive& archive_;
    DirectoryVisitor visitor_;
    std::unordered_map<std::string, Known> known_;
    std::array<Stamp, 2> accounts_{};
};

// What is at this place now. A file's content is added to the archive.
Entry read_entry(Place const& place, Metadata& metadata, Archive& archive);

}  // namespace clusterd::files
