#include "clusterd/adapters/copies/model/tree_index.hpp"

#include "config/resource_types/data_layout.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <algorithm>

namespace clusterd::copying {
namespace {

std::int64_t nanoseconds_of(timespec const& time) {
    return std::int64_t{time.tv_sec} * 1'000'000'000 + time.tv_nsec;
}

// Time stamps advance in ticks, and on some filesystems in seconds.
std::int64_t trusted_change_time(struct stat const& status) {
    timespec now{};
    ::clock_gettime(CLOCK_REALTIME, &now);
    std::int64_t const tick = status.st_ctim.tv_nsec == 0 ? 2'000'000'000 : 20'000'000;
    return nanoseconds_of(now) - nanoseconds_of(status.st_ctim) > tick ? nanoseconds_of(status.st_ctim) : 0;
}

bool is_copied_kind(struct stat const& status) {
    return S_ISREG(status.st_mode) || S_ISDIR(status.st_mode) || S_ISLNK(status.st_mode) || S_ISFIFO(status.st_mode);
}

}  // namespace

TreeIndex::TreeIndex(std::string const& directory, std::uint64_t seed, Outputs outputs, std::set<std::string> numeric_homes)
    : tree_(directory),
      seed_(seed),
      outputs_(std::move(outputs)),
      reader_(seed, outputs_.proceed),
      numeric_homes_(std::move(numeric_homes)) {
    struct stat status{};
    if (::stat(tree_.real_path().c_str(), &status) != 0) files::fail_to("open", directory);
    device_ = status.st_dev;
}

void TreeIndex::refresh(std::string const& path, Depth depth) {
    received_ = {};
    auto const parent = paths_.find(files::parent_of(path));
    bool const is_root = path.find('/') == path.rfind('/');
    // If the parent exists by now, its own event will lead here.
    if (!is_root && (parent == paths_.end() || parent->second->kind != files::EntryKind::directory)) return;
    UniqueFd const directory = files::open_real_directory(files::parent_of(shown(path)));
    if (directory)
        visit(directory.get(), path, depth);
    else
        remove(path);
    if (is_root && !paths_.contains(path)) throw Failure(shown(path) + " is missing");
}

void TreeIndex::refresh_side_effects() {
    std::set<std::string> other_names;
    for (auto const& [object, former_path] : former_paths_)
        if (object->names > 0) other_names.insert(*find_path(*object));
    for (std::string const& path : other_names) refresh(path, Depth::stamps);
    while (!touched_directories_.empty()) {
        std::string const path = touched_directories_.extract(touched_directories_.begin()).value();
        auto const directory = paths_.find(path);
        if (directory == paths_.end()) continue;
        directory->second->item_digest = 0;
        refresh(path, Depth::path);
    }
}

void TreeIndex::visit(int directory, std::string const& path, Depth depth) {
    outputs_.proceed();
    std::string const name = files::name_of(path);
    auto const known = paths_.find(path);
    struct stat status{};
    if (depth == Depth::stamps && known != paths_.end() && known->second->has_content &&
        ::fstatat(directory, name.c_str(), &status, AT_SYMLINK_NOFOLLOW) == 0 && status.st_ino == known->second->inode &&
        nanoseconds_of(status.st_ctim) == known->second->changed_ns)
        return;
    UniqueFd const fd = files::open_in(directory, name, O_PATH);
    if (!fd && errno != ENOENT) files::fail_to("open", shown(path));
    if (!fd || ::fstat(fd.get(), &status) != 0 || !is_copied_kind(status)) return remove(path);
    if (S_ISDIR(status.st_mode) && status.st_dev != device_) throw Failure(shown(path) + " is on another filesystem; unmount it");
    file_devices_.insert(status.st_dev);
    if (!files::is_confined(path)) throw Failure(shown(path) + " has a name that is too long or reserved; rename it");

    files::Metadata& metadata = numeric_homes_.contains(path.substr(0, path.find('/'))) ? numeric_metadata_ : metadata_;
    Item item{metadata.read_any(fd.get(), shown(path)), S_ISFIFO(status.st_mode), nanoseconds_of(status.st_mtim)};
    item.entry.modified_s = 0;
    Record set{.kind = RecordKind::set, .path = path, .bytes = files::packed(item)};
    ObjectPtr const object = object_for(path, status, item.entry.kind, item.has_content());
    bool const is_new_here = known == paths_.end() || known->second != object;
    bool has_changed = is_new_here;
    if (item.has_content() && (depth != Depth::stamps || object->changed_ns != nanoseconds_of(status.st_ctim)))
        has_changed |= read_content(fd.get(), path, object, status);
    std::uint64_t const digest = digest_of(set.bytes, seed_);
    if (std::exchange(object->item_digest, digest) != digest || has_changed) {
        if (item.has_content()) set.file = number_of(object);
        outputs_.record(set);
        if (is_new_here || (!item.has_content() && !item.entry.is_directory())) touched_directories_.insert(files::parent_of(path));
    }
    if (is_new_here) {
        forget(path);
        object->path = &paths_.emplace(path, object).first->first;
        ++object->names;
        check_limits();
    }
    if (item.entry.is_directory() && (is_new_here || depth == Depth::tree)) visit_directory(fd.get(), path);
}

void TreeIndex::visit_directory(int fd, std::string const& path) {
    outputs_.directory(fd, path);
    std::vector<std::string> names = files::names_in_directory(fd, shown(path));
    std::ranges::sort(names);
    std::string const prefix = path + "/";
    std::vector<std::string> gone;
    for (auto entry = paths_.lower_bound(prefix); entry != paths_.end() && entry->first.starts_with(prefix); ++entry) {
        std::string_view const name = std::string_view(entry->first).substr(prefix.size());
        if (name.find('/') == std::string_view::npos && !std::ranges::binary_search(names, name)) gone.push_back(entry->first);
    }
    for (std::string const& each : gone) remove(each);
    for (std::string const& name : names) {
        std::string const child = prefix + name;
        auto const known = paths_.find(child);
        // Anything else that turns out to be a directory is new, and is listed for that reason.
        bool const was_directory = known != paths_.end() && known->second->kind == files::EntryKind::directory;
        visit(fd, child, was_directory ? Depth::tree : Depth::stamps);
    }
}

// A file that reuses the inode of a deleted one counts as that file with another content, which leads to the same tree.
TreeIndex::ObjectPtr TreeIndex::object_for(std::string const& path, struct stat const& status, files::EntryKind kind,
                                           bool has_content) {
    auto const known = paths_.find(path);
    ObjectPtr const present = known == paths_.end() ? nullptr : known->second;
    bool const is_alike = present && present->kind == kind && present->has_content == has_content;
    if (!has_content) return is_alike ? present : std::make_shared<Object>(Object{.kind = kind});
    std::weak_ptr<Object>& by_inode = inodes_[status.st_ino];
    if (ObjectPtr same = by_inode.lock()) return same;
    ObjectPtr object = present;
    if (!is_alike || present->inode != 0) {
        object = std::make_shared<Object>(Object{.kind = kind, .has_content = true});
        numbered_.push_back(object);
        object->number = static_cast<std::uint32_t>(numbered_.size());
        outputs_.record({.kind = RecordKind::create, .file = object->number});
    }
    object->inode = status.st_ino;
    by_inode = object;
    return object;
}

bool TreeIndex::read_content(int fd, std::string const& path, ObjectPtr const& object, struct stat const& status) {
    std::string const place = files::path_of_descriptor(fd);
    UniqueFd const content(::open(place.c_str(), O_RDONLY | O_NONBLOCK | O_NOATIME | O_CLOEXEC));
    if (!content && errno != EWOULDBLOCK) files::fail_to("open", shown(path));
    if (!content) {
        unread_.insert(path);
        return false;
    }
    object->changed_ns = trusted_change_time(status);
    auto const size = static_cast<std::uint64_t>(status.st_size);
    bool has_changed = size != object->size;
    blocks_ -= object->blocks.size();
    reader_.compare(content.get(), size, object->blocks, shown(path), [&](Record& run) {
        run.file = number_of(object);
        outputs_.record(run);
        has_changed = true;
    });
    blocks_ += object->blocks.size();
    check_limits();
    if (std::exchange(object->size, size) != size)
        outputs_.record({.kind = RecordKind::resize, .file = number_of(object), .size = size});
    return has_changed;
}

// A file without a number has not got a name in this moment, so it had each of its names in the previous one.
std::uint32_t TreeIndex::number_of(ObjectPtr const& object) {
    if (object->number != 0) return object->number;
    numbered_.push_back(object);
    object->number = static_cast<std::uint32_t>(numbered_.size());
    auto const former = former_paths_.find(object);
    outputs_.record({.kind = RecordKind::use,
                     .file = object->number,
                     .path = former != former_paths_.end() ? former->second : *find_path(*object)});
    return object->number;
}

std::string const* TreeIndex::find_path(Object& object) const {
    for (auto entry = paths_.begin(); object.path == nullptr && entry != paths_.end(); ++entry)
        if (entry->second.get() == &object) object.path = &entry->first;
    return object.path;
}

std::string const* TreeIndex::path_of(ino_t inode) {
    auto const found = inodes_.find(inode);
    ObjectPtr const object = found == inodes_.end() ? nullptr : found->second.lock();
    return object && object->names > 0 ? find_path(*object) : nullptr;
}

void TreeIndex::remove(std::string const& path) {
    if (!paths_.contains(path)) return;
    outputs_.record({.kind = RecordKind::remove, .path = path});
    touched_directories_.insert(files::parent_of(path));
    forget(path);
}

void TreeIndex::forget(std::string const& path) {
    if (auto const entry = paths_.find(path); entry != paths_.end()) forget(entry);
    std::string const prefix = path + "/";
    for (auto entry = paths_.lower_bound(prefix); entry != paths_.end() && entry->first.starts_with(prefix);) entry = forget(entry);
}

TreeIndex::Paths::iterator TreeIndex::forget(Paths::iterator entry) {
    ObjectPtr const& object = entry->second;
    if (object->has_content) former_paths_.emplace(object, entry->first);
    if (object->path == &entry->first) object->path = nullptr;
    --object->names;
    return paths_.erase(entry);
}

void TreeIndex::end_moment() {
    for (ObjectPtr const& object : std::exchange(numbered_, {})) object->number = 0;
    for (auto const& [object, path] : std::exchange(former_paths_, {})) {
        if (object->names > 0) continue;
        blocks_ -= object->blocks.size();
        inodes_.erase(object->inode);
    }
    metadata_ = files::Metadata(false);
}

// Data that grows beyond the limits is still copied, until its index would take too much memory.
void TreeIndex::check_limits() const {
    if (paths_.size() > 4 * most_copied_entries)
        throw Failure(fmt::format("there are far more than {} files; put the data on a mirror", most_copied_entries));
    if (blocks_ * block_size > 4 * most_copied_bytes)
        throw Failure(fmt::format("the files have far more than {} GiB; put the data on a mirror", most_copied_bytes >> 30U));
}

std::size_t TreeIndex::regular_files_in(std::string const& home) const {
    std::string const prefix = home + "/";
    std::size_t count = 0;
    for (auto entry = paths_.lower_bound(prefix); entry != paths_.end() && entry->first.starts_with(prefix); ++entry)
        count += entry->second->has_content ? 1 : 0;
    return count;
}

std::vector<Listed> TreeIndex::give_away_some() {
    std::vector<Listed> entries;
    for (std::size_t bytes = 0; bytes < longest_record && !paths_.empty(); paths_.erase(paths_.begin())) {
        auto const& [path, object] = *paths_.begin();
        wire::Writer blocks;
        for (std::uint64_t const digest : std::exchange(object->blocks, {})) blocks.u64(digest);
        bytes += sizeof(Listed) + path.size() + blocks.size();
        entries.push_back({path, object->kind, object->item_digest, object->inode, object->size, blocks.take()});
    }
    return entries;
}

void TreeIndex::receive(std::vector<Listed> const& entries) {
    for (Listed const& listed : entries) {
        home_of_path(listed.path);
        ObjectPtr object = listed.file == 0 ? nullptr : received_[listed.file];
        if (!object) {
            object = std::make_shared<Object>(Object{
                .kind = listed.kind, .has_content = listed.file != 0, .item_digest = listed.item_digest, .size = listed.size});
            object->blocks.reserve(listed.blocks.size() / sizeof(std::uint64_t));
            for (wire::Reader blocks(listed.blocks); blocks.left() > 0;) object->blocks.push_back(blocks.u64());
            blocks_ += object->blocks.size();
            if (listed.file != 0) received_[listed.file] = object;
        }
        auto const [entry, is_new] = paths_.emplace(listed.path, object);
        if (!is_new) throw Failure("the other node has listed a file twice");
        object->path = &entry->first;
        ++object->names;
        check_limits();
    }
}

}  // namespace clusterd::copying
