// A copy of a file or tree, from which setup's undo takes back the first copy of a <files>. Failures are thrown as Stop.
#pragma once

#include "clusterd/wire/machine_facts.hpp"

#include <map>

namespace clusterd::tool::setup {

class SavedTree {
public:
    // `arriving` lists the other node's files.
    SavedTree(std::string const& path, std::vector<machine::ListedFile> const& arriving, std::string const& place = "/var/tmp");
    SavedTree(SavedTree const&) = delete;
    SavedTree& operator=(SavedTree const&) = delete;
    // Deletes the copy, unless restore() has thrown.
    ~SavedTree();

    void save() const;
    // A file that is neither the saved nor the arriving version is somebody's edit, and stays. If it takes the place of a saved
    // version, the function restores the rest, and then throws to say where that version is.
    void restore();

private:
    bool keep_only_edits(std::string const& below);

    std::string path_, directory_;
    std::map<std::string, std::string> arriving_;  // Digests, by what follows the tree's own path.
    std::vector<std::string> not_restored_;
    bool needed_ = false;
};

}  // namespace clusterd::tool::setup
