// A folder with some of a home's files as they are before a moment, under their own paths.
#pragma once

#include "clusterd/features/data/machine/copies/model/file_blocks.hpp"
#include "clusterd/features/data/machine/copies/model/homes.hpp"
#include "clusterd/features/data/machine/files/disk/metadata.hpp"

namespace clusterd::copying {

class KeptTree {
public:
    // `folder` is a path below the homes' directory. It is created with the first entry.
    KeptTree(Homes const& homes, std::string const& home, std::string folder, Proceed const& proceed);

    // For a path that the moment removes. A file without another name is linked, and so needs no space.
    void take(WalkedEntry const& entry);
    void copy(WalkedEntry const& entry);

private:
    // Its directory is empty if the path is kept already.
    files::Place free_place_for(std::string const& path);
    UniqueFd directory_for(std::string const& path);
    std::string kept_path(std::string const& path) const { return folder_ + path.substr(root_.size()); }
    void copy_content(WalkedEntry const& entry, files::Place const& place);

    Homes const& homes_;
    files::Tree tree_;
    std::string root_, folder_;
    BlockReader reader_;
    files::Metadata metadata_{true};
    std::map<ino_t, std::string> copied_;  // The first paths of the files with several names.
};

}  // namespace clusterd::copying
