#include "clusterd/features/data/machine/copies/receiving/kept_tree.hpp"

#include "clusterd/features/data/machine/copies/receiving/moment_applier.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <array>

namespace clusterd::copying {
namespace {

void link_place(files::Place const& from, files::Place const& to) {
    if (::linkat(from.directory.get(), from.name.c_str(), to.directory.get(), to.name.c_str(), 0) != 0)
        files::fail_to("preserve", from.shown);
}

}  // namespace

KeptTree::KeptTree(Homes const& homes, std::string const& home, std::string folder, Proceed const& proceed)
    : homes_(homes), tree_(homes.directory()), root_(root_of_home(home)), folder_(std::move(folder)), reader_(0, proceed) {}

UniqueFd KeptTree::directory_for(std::string const& path) {
    std::string const target = files::joined(tree_.real_path(), kept_path(path));
    if (UniqueFd existing = files::open_real_directory(target)) return existing;
    if (path == root_)
        make_private_directories(target);
    else if (::mkdirat(directory_for(files::parent_of(path)).get(), files::name_of(path).c_str(), 0700) != 0)
        files::fail_to("create", target);
    UniqueFd made = files::open_real_directory(target);
    UniqueFd const original = files::open_real_directory(files::joined(tree_.real_path(), path));
    metadata_.write(made.get(), metadata_.read_any(original.get(), path), target);
    return made;
}

files::Place KeptTree::free_place_for(std::string const& path) {
    files::Place place{directory_for(files::parent_of(path)), files::name_of(path), homes_.path_of(kept_path(path))};
    if (files::open_in(place.directory.get(), place.name, O_PATH)) place.directory.reset();
    return place;
}

void KeptTree::take(WalkedEntry const& entry) {
    if (!entry.is_file() || entry.status.st_nlink > 1) return copy(entry);
    if (files::Place const place = free_place_for(entry.path); place.directory) link_place(place_in(tree_, entry.path), place);
}

void KeptTree::copy(WalkedEntry const& entry) {
    if (entry.is_directory()) directory_for(entry.path);
    if (!entry.is_file() && !S_ISLNK(entry.status.st_mode)) return;
    files::Place const place = free_place_for(entry.path);
    if (!place.directory) return;
    if (!entry.is_file()) return link_place(place_in(tree_, entry.path), place);  // A symbolic link never changes.
    if (auto const first = copied_.find(entry.status.st_ino); first != copied_.end())
        return link_place(place_in(tree_, first->second), place);
    copy_content(entry, place);
    if (entry.status.st_nlink > 1) copied_[entry.status.st_ino] = kept_path(entry.path);
}

void KeptTree::copy_content(WalkedEntry const& entry, files::Place const& place) {
    std::string const shown = homes_.path_of(entry.path);
    UniqueFd const source(::open(files::path_of_descriptor(entry.fd).c_str(), O_RDONLY | O_NOATIME | O_CLOEXEC));
    if (!source) files::fail_to("read", shown);
    UniqueFd const target = files::open_in(place.directory.get(), place.name, O_WRONLY | O_CREAT | O_EXCL);
    if (!target) files::fail_to("preserve", shown);
    if (::ioctl(target.get(), FICLONE, source.get()) != 0) {
        if (!homes_.has_space(entry.allocated()))
            throw Failure(
                fmt::format("there is too little space to preserve {}; free some space, or move that file to another disk", shown));
        auto const size = static_cast<std::uint64_t>(entry.status.st_size);
        BlockDigests none;
        reader_.compare(source.get(), size, none, shown, [&](Record& run) {
            change_content(target.get(), run, place.shown);
            // Unwritten data must not pile up, or the fsync of a decision on the same filesystem would wait for all of it.
            if (run.offset % longest_record == 0)
                ::sync_file_range(target.get(), 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE);
        });
        change_content(target.get(), {.kind = RecordKind::resize, .size = size}, place.shown);
    }
    metadata_.write(target.get(), metadata_.read_any(entry.fd, shown), place.shown);
    ::futimens(target.get(), std::array{entry.status.st_atim, entry.status.st_mtim}.data());
}

}  // namespace clusterd::copying
