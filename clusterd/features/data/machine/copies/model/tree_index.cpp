#include "clusterd/features/data/machine/copies/model/tree_index.hpp"

#include "clusterd/core/model/text.hpp"
#include "config/resource_types/data_layout.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <algorithm>
#include <climits>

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

// Unlike an I/O error, these concern one entry: a virus scanner, a locked directory, or a user's own mount.
bool is_refusal(int error) {
    return error == EPERM || error == EACCES || error == ENOKEY || error == ENOTCONN;
}

bool has_data_beyond(int fd, struct stat const& status, std::uint64_t offset) {
    if (!S_ISREG(status.st_mode) || static_cast<std::uint64_t>(status.st_size) <= offset) return false;
    UniqueFd const content(::open(files::path_of_descriptor(fd).c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    return ::lseek(content.get(), static_cast<off_t>(offset), SEEK_DATA) >= 0;
}

// Why an entry cannot be copied, or null.
char const* exceeded_limit(int fd, std::string const& path, struct stat const& status) {
    constexpr std::uint64_t most_in_a_file = 3 * most_copied_bytes;
    if (path.size() > longest_copied_path || files::name_of(path).size() > NAME_MAX) return "its path is too long";
    if (static_cast<std::uint64_t>(status.st_size) > largest_file_size ||
        (static_cast<std::uint64_t>(status.st_blocks) * 512 > most_in_a_file && has_data_beyond(fd, status, most_in_a_file)))
        return "it is too large, and needs a mirror";
    return nullptr;
}

}  // namespace

TreeIndex::TreeIndex(Homes const& homes, std::uint64_t seed, Outputs outputs)
    : tree_(homes.directory()),
      seed_(seed),
      is_listing_(!outputs.record),
      outputs_(std::move(outputs)),
      reader_(seed, outputs_.proceed),
      metadata_(homes) {
    if (is_listing_) outputs_.record = [](Record const&) {};
    struct stat status{};
    if (::stat(tree_.real_path().c_str(), &status) != 0) files::fail_to("open", homes.directory());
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
    uncopied_.erase(path);
    UniqueFd const fd = files::open_in(directory, name, O_PATH);
    if (!fd && errno == ENOENT) return remove(path);
    if (!fd || ::fstat(fd.get(), &status) != 0) {
        if (is_listing_ || !is_refusal(errno)) files::fail_to("open", shown(path));
        return leave_out(path, errno_text());
    }
    if (!is_copied_kind(status)) return remove(path);
    if (S_ISDIR(status.st_mode) && status.st_dev != device_) {
        if (is_listing_) throw Failure(shown(path) + " is on another filesystem; unmount it, or move it elsewhere");
        return leave_out(path, "it is on another filesystem");
    }
    if (char const* const why = exceeded_limit(fd.get(), path, status)) return leave_out(path, why);
    file_devices_.insert(status.st_dev);
    update(fd.get(), path, status, depth);
}

void TreeIndex::update(int fd, std::string const& path, struct stat const& status, Depth depth) {
    auto const known = paths_.find(path);
    Item item{metadata_.of(path).read_any(fd, shown(path)), S_ISFIFO(status.st_mode), nanoseconds_of(status.st_mtim)};
    item.entry.modified_s = 0;
    Record set{.kind = RecordKind::set, .path = path, .bytes = files::packed(item)};
    if (set.bytes.size() > longest_record - 2 * longest_copied_path) return leave_out(path, "its attributes are too large");
    std::uint64_t const digest = digest_of(set.bytes, seed_);
    ObjectPtr const object = object_for(path, status, item.entry.kind, item.has_content());
    bool const is_new_here = known == paths_.end() || known->second != object;
    bool has_changed = is_new_here;
    if (item.has_content() && (depth != Depth::stamps || object->changed_ns != nanoseconds_of(status.st_ctim)))
        has_changed |= update_content(fd, path, object, status, !is_new_here && object->item_digest == digest);
    if (uncopied_.contains(path)) return;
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
    if (item.entry.is_directory() && (is_new_here || depth == Depth::tree)) visit_directory(fd, path);
}

// After an I/O error, the moment goes on only if the standby has that version of the file. It would otherwise be inconsistent.
bool TreeIndex::update_content(int fd, std::string const& path, ObjectPtr const& object, struct stat const& status,
                               bool looks_equal) {
    looks_equal = looks_equal && object->size == static_cast<std::uint64_t>(status.st_size);
    try {
        bool const has_changed = read_content(fd, path, object, status);
        struct stat after{};
        if (!std::exchange(object->was_read, true) && has_changed && looks_equal && ::fstat(fd, &after) == 0 &&
            nanoseconds_of(after.st_ctim) == nanoseconds_of(status.st_ctim))
            unexplained_[status.st_ino] = path;
        return has_changed;
    } catch (Unreadable const& unreadable) {
        if (!is_listing_ && !is_refusal(unreadable.error) && !(looks_equal && object->number == 0)) throw;
        object->changed_ns = 0;
        leave_out(path, errno_text(unreadable.error));
        return false;
    }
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
    if (!content && errno != EWOULDBLOCK) throw Unreadable(shown(path), errno);
    if (!content) {
        unread_.insert(path);
        return false;
    }
    object->changed_ns = trusted_change_time(status);
    auto const size = static_cast<std::uint64_t>(status.st_size);
    bool has_changed = size != object->size;
    std::uint64_t const blocks_before = object->blocks.count();
    reader_.compare(content.get(), size, object->blocks, shown(path), [&](Record& run) {
        run.file = number_of(object);
        outputs_.record(run);
        has_changed = true;
    });
    blocks_ += object->blocks.count() - blocks_before;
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

// One search serves all files that have lost their known path, or deleting a tree of hard links would take quadratic time.
std::string const* TreeIndex::find_path(Object& object) const {
    if (object.path == nullptr)
        for (auto const& [path, each] : paths_)
            if (each->path == nullptr) each->path = &path;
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
        blocks_ -= std::min(blocks_, object->blocks.count());
        inodes_.erase(object->inode);
    }
    metadata_.forget();
}

std::map<std::string, std::string> const& TreeIndex::uncopied() {
    std::erase_if(uncopied_, [this](auto const& each) {
        files::Place const place = place_in(tree_, each.first);
        return !place.directory || (!files::open_in(place.directory.get(), place.name, O_PATH) && errno == ENOENT);
    });
    return uncopied_;
}

void TreeIndex::note_incomplete(std::string const& path) {
    auto const entry = paths_.find(path);
    if (entry == paths_.end()) return;
    entry->second->item_digest = 0;
    entry->second->changed_ns = 0;
    leave_out(path, "the other node cannot store its owner or its attributes");
}

std::map<std::string, std::uint64_t> TreeIndex::fingerprints() const {
    std::map<std::string, std::uint64_t> all;
    for (auto const& [path, object] : paths_)
        all[path] =
            digest_of(files::packed(Listed{.kind = object->kind, .size = object->size, .blocks = object->blocks.packed()}), seed_);
    return all;
}

// Data that grows beyond the limits is still copied, until its index would take too much memory.
void TreeIndex::check_limits() const {
    if (paths_.size() > 4 * most_copied_entries)
        throw Failure(
            fmt::format("there are far more than {} files; use 'clusterctl add data PATH --storage mirror'", most_copied_entries));
    if (blocks_ * block_size > 4 * most_copied_bytes)
        throw Failure(fmt::format("the files have far more than {} GiB; use 'clusterctl add data PATH --storage mirror'",
                                  most_copied_bytes >> 30U));
}

std::string TreeIndex::size_near_limit() const {
    constexpr std::uint64_t step = most_copied_entries / 10;
    if (paths_.size() > most_copied_entries / 5 * 4) return fmt::format("more than {} files", (paths_.size() - 1) / step * step);
    std::uint64_t const bytes = blocks_ * block_size;
    return bytes > most_copied_bytes / 5 * 4 ? fmt::format("more than {} GiB", (bytes - 1) >> 30U) : "";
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
        std::string blocks = std::exchange(object->blocks, {}).packed();
        bytes += sizeof(Listed) + path.size() + blocks.size();
        entries.push_back({path, object->kind, object->item_digest, object->inode, object->size, std::move(blocks)});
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
            object->blocks = BlockDigests(listed.blocks);
            blocks_ += object->blocks.count();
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
