#include "clusterd/features/setup/machine/saved_tree.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdlib>
#include <filesystem>
#include <map>

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/proposal.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "clusterd/wire/actions/call.hpp"
#include "config/file_sets.hpp"

namespace clusterd::procedures {

namespace {

void copy_whole_tree(std::string const& from, std::string const& to) {
    if (!std::filesystem::exists(std::filesystem::symlink_status(from))) return;
    if (!os::run_program({"cp", "-aT", "--remove-destination", "--", from, to}, os::system_query).output() ||
        !os::run_program({"find", to, "-type", "f,d", "-exec", "sync", "--", "{}", "+"}, os::system_query).output())
        throw Stop{exit_failed, "cannot copy " + from + " to " + to};
    value_or_stop(os::sync_directory_of(to));
}

std::string new_directory_in(std::string const& place) {
    std::filesystem::create_directories(place);
    std::string directory = place + "/clusterd-setup-XXXXXX";
    if (::mkdtemp(directory.data()) == nullptr)
        throw Stop{exit_failed, "cannot create a directory in " + place + ": " + errno_text()};
    value_or_stop(os::sync_directory_of(directory));
    return directory;
}

struct EditSearch {
    std::string tree, directory;
    std::map<std::string, std::string> arriving = {};  // Digests, by what follows the tree's own path.
    Texts not_restored = {};

    // Returns whether anything remains.
    bool keep_only_edits(std::string const& below) {
        std::string const path = directory + "/edited" + below;
        bool remains = false;
        if (std::filesystem::is_directory(std::filesystem::symlink_status(path))) {
            for (std::filesystem::path const& entry : unit_files::entries_of_directory(path))
                if (keep_only_edits(below + "/" + entry.filename().string())) remains = true;
        } else {
            std::string const found = machine::listed_digest(path), saved = machine::listed_digest(directory + "/saved" + below);
            remains = !found.empty() && found != saved && found != arriving[below];
            if (remains && !saved.empty()) not_restored.push_back(tree + below);
        }
        if (!remains) std::filesystem::remove(path);
        return remains;
    }
};

}  // namespace

std::string save_tree(std::string const& path, std::string const& arriving, std::string const& place) {
    std::string directory = new_directory_in(place);
    std::string const tree = std::filesystem::weakly_canonical(path);
    copy_whole_tree(tree, directory + "/saved");
    value_or_stop(os::replace_file(directory + "/tree", tree));
    value_or_stop(os::replace_file(directory + "/arriving", arriving));
    return directory;
}

std::string restore_tree(std::string const& path, std::string const& directory, std::string const& keeping) {
    if (!std::filesystem::exists(directory + "/tree")) return {};
    auto const stored = [&](char const* name) { return value_or_stop(os::read_file(directory + name, longest_action_line)); };
    EditSearch search{stored("/tree"), directory};
    for (machine::ListedFile const& file : value_or_stop(machine::from_json<machine::Proposal>(stored("/arriving"))).files)
        if (lies_within(file.path, path)) search.arriving[file.path.substr(path.size())] = file.digest;
    // A repetition finds a tree that is half restored, and so uses the edits that the first attempt has found.
    if (!std::filesystem::exists(directory + "/begun")) copy_whole_tree(search.tree, directory + "/edited");
    value_or_stop(os::replace_file(directory + "/begun", ""));
    search.keep_only_edits("");
    std::error_code ignored;
    std::filesystem::remove_all(search.tree, ignored);
    copy_whole_tree(directory + "/saved", search.tree);
    copy_whole_tree(directory + "/edited", search.tree);
    std::string const kept = search.not_restored.empty() ? "" : new_directory_in(keeping) + "/saved";
    if (!kept.empty()) copy_whole_tree(directory + "/saved", kept);
    std::filesystem::remove(directory + "/tree");
    if (kept.empty()) return {};
    return fmt::format("somebody edited {} during setup. The edit was kept, and an earlier version is in {}",
                       fmt::join(search.not_restored, ", "), kept);
}

}  // namespace clusterd::procedures
