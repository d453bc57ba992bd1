// Writes changes into a set's tree. Each path is replaced by a rename, and a call that was interrupted can be repeated.
#pragma once

#include "clusterd/features/data/machine/files/disk/scanner.hpp"

namespace clusterd::files {

class TreeWriter {
public:
    // A path is changed only while it still is as in `expected`.
    TreeWriter(std::string const& path, Manifest const& expected, Archive& archive, Disk& disk);

    // Creates the missing directories above the set like the other node's, which may be all that protects a key.
    void create_parents(std::vector<Entry> const& models);
    // Throws if write() would stop halfway, because a filesystem is full or read-only, or a path is immutable.
    void check_writable(Changes const& changes) const;
    // Returns what is now at the changed paths. That differs from `changes` where somebody else has written in the meantime.
    Changes write(Changes const& changes);

private:
    struct Staged {
        std::string path;
        Place place;
        UniqueFd file;
    };
    bool may_replace(std::string const& path, Place const& place);
    void clear_away(std::string const& path, Entry const& entry);
    void put(std::string const& path, Entry const& entry);
    UniqueFd create_temporary(Place const& place, Entry const& entry);
    void sync_staged();
    void publish_staged();
    void sync_directory(std::string const& real_path);

    Tree tree_;
    Manifest const& expected_;
    Archive& archive_;
    Disk& disk_;
    Metadata metadata_;
    std::vector<Staged> staged_;
};

}  // namespace clusterd::files
