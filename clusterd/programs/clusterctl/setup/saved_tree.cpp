#include "clusterd/programs/clusterctl/setup/saved_tree.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/proposal.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"
#include "config/file_sets.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdlib>
#include <filesystem>

namespace clusterd::tool::setup {
namespace {

void copy_whole_tree(std::string const& from, std::string const& to) {
    if (std::filesystem::exists(std::filesystem::symlink_status(from)) &&
        !machine::output_of({"cp", "-aT", "--remove-destination", "--", from, to}))
        throw Stop{exit_failed, "cannot copy " + from + " to " + to};
}

}  // namespace

SavedTree::SavedTree(std::string const& path, std::vector<machine::ListedFile> const& arriving, std::string const& place)
    : path_(std::filesystem::weakly_canonical(path)), directory_(place + "/clusterd-setup-XXXXXX") {
    for (machine::ListedFile const& file : arriving)
        if (lies_within(file.path, path)) arriving_[file.path.substr(path.size())] = file.digest;
    if (::mkdtemp(directory_.data()) == nullptr)
        throw Stop{exit_failed, "cannot create a directory in " + place + ": " + errno_text()};
}

SavedTree::~SavedTree() {
    std::error_code ignored;
    if (!needed_) std::filesystem::remove_all(directory_, ignored);
}

void SavedTree::save() const {
    copy_whole_tree(path_, directory_ + "/saved");
}

void SavedTree::restore() {
    needed_ = true;
    copy_whole_tree(path_, directory_ + "/edited");
    keep_only_edits("");
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
    copy_whole_tree(directory_ + "/saved", path_);
    copy_whole_tree(directory_ + "/edited", path_);
    needed_ = !not_restored_.empty();
    if (needed_)
        throw Stop{exit_failed,
                   fmt::format("somebody edited {} during setup. The edit was kept, and an earlier version is in {}/saved",
                               fmt::join(not_restored_, ", "), directory_)};
}

// Returns whether anything remains.
bool SavedTree::keep_only_edits(std::string const& below) {
    std::string const path = directory_ + "/edited" + below;
    bool remains = false;
    if (std::filesystem::is_directory(std::filesystem::symlink_status(path))) {
        for (std::filesystem::path const& entry : unit_files::entries_of_directory(path))
            if (keep_only_edits(below + "/" + entry.filename().string())) remains = true;
    } else {
        std::string const found = machine::listed_digest(path), saved = machine::listed_digest(directory_ + "/saved" + below);
        remains = !found.empty() && found != saved && found != arriving_[below];
        if (remains && !saved.empty()) not_restored_.push_back(path_ + below);
    }
    if (!remains) std::filesystem::remove(path);
    return remains;
}

}  // namespace clusterd::tool::setup
