#include "clusterd/features/data/machine/copies/receiving/deleted_files.hpp"

#include "clusterd/features/data/machine/copies/receiving/kept_tree.hpp"

#include <fcntl.h>
#include <algorithm>

namespace clusterd::copying {
namespace {

// A spool that empties must not cause a copy of the large database beside it.
constexpr std::uint64_t room_for_remaining_files = 64U << 20U;

std::string deleted_folder(std::string const& home) {
    return home + "/deleting";
}

std::uint64_t allocated_below(Homes const& homes, std::string const& folder) {
    std::uint64_t bytes = 0;
    homes.walk(folder, [&](WalkedEntry const& entry) { bytes += entry.allocated(); });
    return bytes;
}

}  // namespace

DeletedFiles::DeletedFiles(Homes const& homes, std::string home, Proceed proceed)
    : homes_(homes), home_(std::move(home)), proceed_(std::move(proceed)) {
    drop(homes_, home_);
}

void DeletedFiles::drop(Homes const& homes, std::string const& home) {
    std::string const folder = homes.path_of(deleted_folder(home));
    if (::access(folder.c_str(), F_OK) == 0) remove_tree(AT_FDCWD, folder, folder);
}

void DeletedFiles::collect(IncomingMoment const& moment) {
    MomentChanges const& changes = moment.changes().at(home_);
    KeptTree kept(homes_, home_, deleted_folder(home_), proceed_);
    for (std::string const& path : changes.cleared)
        homes_.walk(path, [&](WalkedEntry const& entry) {
            if (entry.status.st_nlink == 1 && !changed_.contains(entry.path)) kept.take(entry);
        });
    changed_.insert(changes.cleared.begin(), changes.cleared.end());
    changed_.insert(changes.rewritten.begin(), changes.rewritten.end());
    for (auto const& [path, description] : changes.described)
        if (!description.is_directory) changed_.insert(path);
}

std::optional<std::string> DeletedFiles::keep_as_previous(IncomingMoment const& moment) {
    std::string const folder = deleted_folder(home_), previous = home_ + "/previous";
    KeptTree kept(homes_, home_, folder, proceed_);
    auto const fits = [this](WalkedEntry const& entry) { return homes_.has_space(room_for_remaining_files + entry.allocated()); };
    for (std::string const& path : moment.changes().at(home_).cleared)
        homes_.walk(path, [&](WalkedEntry const& entry) {
            if (!changed_.contains(entry.path) && (entry.status.st_nlink == 1 || fits(entry))) kept.take(entry);
        });
    std::uint64_t const deleted = allocated_below(homes_, folder);
    bool is_recent = false;
    homes_.look_at(previous, [&](WalkedEntry const& entry) { is_recent = wall_clock_ms() / 1000 - entry.status.st_ctime < 3600; });
    if (is_recent && allocated_below(homes_, previous) >= deleted) return std::nullopt;
    std::uint64_t room = deleted + std::max(deleted, room_for_remaining_files);
    homes_.walk(root_of_home(home_), [&](WalkedEntry const& entry) {
        if (changed_.contains(entry.path) || entry.allocated() > room || !fits(entry)) return;
        room -= entry.allocated();
        kept.copy(entry);
    });
    std::string const draft = homes_.path_of(moment.draft_of(home_, "previous"));
    make_private_directories(files::parent_of(draft));
    if (::rename(homes_.path_of(folder).c_str(), draft.c_str()) == 0) return homes_.path_of(previous);
    if (errno != ENOENT) files::fail_to("create", draft);
    return std::nullopt;
}

}  // namespace clusterd::copying
