#include "clusterd/features/data/machine/files/disk/scanner.hpp"

#include "config/file_sets.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <ctime>

namespace clusterd::files {
namespace {

bool is_mount_point(int fd) {
    struct statx status{};
    return ::statx(fd, "", AT_EMPTY_PATH, 0, &status) == 0 && (status.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

Stamp stamp_of_inode(struct stat const& status) {
    return {status.st_dev, status.st_ino, static_cast<std::uint64_t>(status.st_ctim.tv_sec),
            static_cast<std::uint64_t>(status.st_ctim.tv_nsec)};
}

Stamp stamp_of_path(char const* path) {
    struct stat status{};
    return ::stat(path, &status) == 0 ? stamp_of_inode(status) : Stamp{};
}

bool is_archived(Entry const& entry, Archive const& archive) {
    return entry.kind == EntryKind::link || archive.has(entry.content);
}

}  // namespace

struct Scanner::Walk {
    Scan found = {};
    Metadata metadata = {};
    std::uint64_t bytes = 0;
    std::time_t began = std::time(nullptr);
    std::vector<std::pair<std::string, Known>> unread = {};
};

Entry read_entry(Place const& place, Metadata& metadata, Archive& archive) {
    if (!place.directory) return {};
    UniqueFd const inode = open_in(place.directory.get(), place.name, O_PATH);
    if (!inode && errno == ENOENT) return {};
    if (!inode) fail_to("open", place.shown);
    Entry entry = metadata.read(inode.get(), place.shown);
    if (!entry.is_file()) return entry;
    UniqueFd const file(::open(path_of_descriptor(inode.get()).c_str(), O_RDONLY | O_CLOEXEC));
    if (!file) fail_to("read", place.shown);
    archive.add(file.get(), entry, place.shown);
    return entry;
}

Scanner::Scanner(FilesSpec files, Archive& archive, DirectoryVisitor visitor)
    : files_(std::move(files)), archive_(archive), visitor_(std::move(visitor)) {}

Scan Scanner::scan() {
    Tree const tree(files_.path);
    if (tree.real_path() != files_.path)
        if (auto const objection = objection_to_path(tree.real_path(), files_.exclude))
            throw Failure(files_.path + " leads to " + tree.real_path() + ", and " + *objection);
    Place const root = tree.place("");
    if (!root.directory) return {};
    // An account that is created or renamed changes the names of owners, but no inode.
    std::array<Stamp, 2> const accounts{stamp_of_path("/etc/passwd"), stamp_of_path("/etc/group")};
    if (std::exchange(accounts_, accounts) != accounts) forget();
    Walk walk;
    for (std::string const& path : tree.parents()) {
        UniqueFd const parent = open_real_directory(path);
        walk.found.parents.push_back(walk.metadata.read(parent.get(), path));
        if (is_mount_point(parent.get())) walk.found.mounts.insert(path);
    }
    visit(walk, root.directory.get(), root.name, "");
    std::string const directory = entry_at(walk.found.manifest, "").is_directory() ? files_.path : parent_of(files_.path) + "/.";
    if (Tree const real(directory); real.real_path() != plain_path(directory)) walk.found.linked_directory = real.real_path();
    // Contents are read last, so that a tree above the limits takes no room in the archive.
    for (auto& [path, known] : walk.unread) {
        known.entry = read_entry(tree.place(path), walk.metadata, archive_);
        if (known.entry.exists()) walk.found.manifest[path] = known.entry;
        known_[path] = std::move(known);
    }
    if (known_.size() > walk.found.manifest.size())
        std::erase_if(known_, [&walk](auto const& each) { return !walk.found.manifest.contains(each.first); });
    return std::move(walk.found);
}

void Scanner::visit(Walk& walk, int directory, std::string const& name, std::string const& path) {
    struct stat status{};
    if (::fstatat(directory, name.c_str(), &status, AT_SYMLINK_NOFOLLOW) != 0) {
        if (errno != ENOENT) fail_to("read", joined(files_.path, path));
        return;
    }
    if (path.size() > longest_path) {
        walk.found.too_long = path;
        return;
    }
    if (S_ISREG(status.st_mode)) walk.bytes += static_cast<std::uint64_t>(status.st_size);
    check_size(walk.found.manifest.size() + walk.unread.size() + 1, walk.bytes);
    if (S_ISDIR(status.st_mode)) return visit_directory(walk, directory, name, path);
    if (name == "pg_control" || name == "ibdata1")
        throw Failure(joined(files_.path, path) + " is a part of a database's data, which must not be copied; exclude that data");
    Known const now{.stamp = stamp_of_inode(status)};
    auto const known = known_.find(path);
    if (known != known_.end() && known->second.stamp == now.stamp && is_archived(known->second.entry, archive_)) {
        walk.found.manifest[path] = known->second.entry;
        return;
    }
    // A second write within the resolution of the time stamps would go unnoticed, so a new file's stamp is not kept.
    walk.unread.emplace_back(path, status.st_ctime < walk.began - 1 ? now : Known{});
}

void Scanner::visit_directory(Walk& walk, int parent, std::string const& name, std::string const& path) {
    std::string const shown = joined(files_.path, path);
    UniqueFd const directory = open_in(parent, name, O_PATH | O_DIRECTORY);
    if (!directory && (errno == ENOENT || errno == ENOTDIR)) return;
    if (!directory) fail_to("open", shown);
    if (visitor_) visitor_(directory.get(), path);
    walk.found.manifest[path] = walk.metadata.read(directory.get(), shown);
    if (is_mount_point(directory.get())) walk.found.mounts.insert(shown);
    for (std::string const& child : names_in_directory(directory.get(), shown)) {
        std::string const below = joined(path, child);
        if (!child.starts_with(temporary_prefix) && !is_excluded(files_, below)) visit(walk, directory.get(), child, below);
    }
}

}  // namespace clusterd::files
