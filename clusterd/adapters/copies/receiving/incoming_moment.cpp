#include "clusterd/adapters/copies/receiving/incoming_moment.hpp"

#include "clusterd/adapters/copies/receiving/moment_applier.hpp"
#include "clusterd/platform/os/files.hpp"
#include "config/resource_types/data_layout.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <filesystem>

namespace clusterd::copying {
namespace {

// No home has this name, because data_home_name() escapes the percent sign.
std::string folder_of_moments(Homes const& homes) {
    return homes.path_of("%incoming");
}

}  // namespace

IncomingMoment::IncomingMoment(Homes homes, std::string const& group, std::set<std::string> allowed_homes)
    : homes_(std::move(homes)),
      tree_(homes_.directory()),
      allowed_homes_(std::move(allowed_homes)),
      folder_(folder_of_moments(homes_) + "/" + group) {
    homes_.require_space(0);
    make_private_directories(folder_);
    directory_ = files::open_in(AT_FDCWD, folder_, O_RDONLY | O_DIRECTORY);
    if (directory_) journal_ = files::open_in(directory_.get(), "journal", O_WRONLY | O_CREAT | O_EXCL);
    if (!journal_) files::fail_to("create", folder_ + "/journal");
}

// Whatever could make a record fail later is checked now, because a committed moment has no way back.
void IncomingMoment::add(Record const& record) {
    if (record.kind > RecordKind::remove) throw Failure("a record of a copy is of an unknown kind");
    if (record.kind == RecordKind::use || record.kind >= RecordKind::set) {
        std::string home = home_of_path(record.path);
        if (!allowed_homes_.contains(home)) throw Failure("a record of a copy is for another directory");
        changed_homes_.insert(std::move(home));
    }
    if (record.kind == RecordKind::create || record.kind == RecordKind::use) return add_file(record);
    if (record.kind >= RecordKind::set) return add_name(record);
    add_content(record);
}

void IncomingMoment::add_file(Record const& record) {
    if (record.file != is_new_.size() + 1) throw Failure("the files of a copy are out of order");
    is_new_.push_back(record.kind == RecordKind::create);
    std::string const name = std::to_string(record.file);
    if (is_new_.back()) {
        if (::mknodat(directory_.get(), name.c_str(), S_IFREG | 0600, 0) != 0) files::fail_to("create a file in", folder_);
        return;
    }
    files::Place const place = tree_.place(record.path);
    struct stat status{};
    if (!place.directory || ::fstatat(place.directory.get(), place.name.c_str(), &status, AT_SYMLINK_NOFOLLOW) != 0 ||
        !S_ISREG(status.st_mode))
        throw Failure(place.shown + " was removed by another program");
    if (::linkat(place.directory.get(), place.name.c_str(), directory_.get(), name.c_str(), 0) != 0)
        files::fail_to("make a hard link to", place.shown);
}

void IncomingMoment::add_content(Record const& record) {
    constexpr std::uint64_t largest_size = std::uint64_t{1} << 44U;
    if (record.file == 0 || record.file > is_new_.size() || record.size >= largest_size || record.offset > 4 * most_copied_bytes ||
        (record.kind == RecordKind::zero && record.size > longest_record))
        throw Failure("a record of a copy names no file, or is out of range");
    if (is_new_[record.file - 1]) {
        change_content(open_numbered_file(directory_.get(), record.file, folder_).get(), record, folder_);
    } else {
        append_record(unwritten_, record);
        needed_bytes_ += record.bytes.size();
    }
    note_written(record.bytes.size());
}

void IncomingMoment::add_name(Record const& record) {
    bool const is_root = record.path == root_of_home(home_of_path(record.path));
    Item const item = record.kind == RecordKind::set ? files::unpacked<Item>(record.bytes) : Item{};
    if (is_root && !item.entry.is_directory()) throw Failure("a copy would lose its directory");
    if (record.kind == RecordKind::set) {
        bool const is_link = item.entry.kind == files::EntryKind::link && !item.entry.target.empty();
        if ((!item.entry.is_file() && !item.entry.is_directory() && !is_link) ||
            (item.has_content() && (record.file == 0 || record.file > is_new_.size())))
            throw Failure("a record of a copy names no file");
        metadata_.check_accounts(item.entry, homes_.path_of(record.path), files::UnnamedIds::allowed);
        needed_bytes_ += item.has_content() ? record.path.size() : block_size;
    }
    append_record(unwritten_, record);
    note_written(record.bytes.size());
}

// Unwritten data must not pile up, or the fsync of a decision on the same filesystem would wait for all of it.
void IncomingMoment::note_written(std::uint64_t bytes) {
    if (unwritten_.size() >= longest_record) write_journal();
    unflushed_bytes_ += bytes;
    if (unflushed_bytes_ < 8U << 20U) return;
    unflushed_bytes_ = 0;
    homes_.require_space(needed_bytes_);
    flush_filesystem(folder_);
}

void IncomingMoment::write_journal() {
    if (!os::write_all(journal_.get(), unwritten_)) files::fail_to("write", folder_ + "/journal");
    unwritten_.clear();
}

void IncomingMoment::commit() {
    write_journal();
    for (std::string const& home : changed_homes_) make_private_directories(homes_.path_of(home));
    homes_.require_space(needed_bytes_);
    flush_filesystem(folder_);
    if (::renameat(directory_.get(), "journal", directory_.get(), "committed") != 0 || ::fsync(directory_.get()) != 0)
        files::fail_to("write", folder_);
}

void settle_moment(Homes const& homes, std::string const& group, BeforeStep const& before_step) {
    std::string const folder = folder_of_moments(homes) + "/" + group;
    UniqueFd const directory = files::open_in(AT_FDCWD, folder, O_RDONLY | O_DIRECTORY);
    if (!directory && errno == ENOENT) return;
    if (!directory) files::fail_to("open", folder);
    if (UniqueFd const journal = files::open_in(directory.get(), "committed", O_RDONLY)) {
        if (::fsync(directory.get()) != 0) files::fail_to("write", folder);
        apply_journal(homes, directory.get(), journal.get(), folder, before_step);
        flush_filesystem(folder);
        if (::unlinkat(directory.get(), "committed", 0) != 0 || ::fsync(directory.get()) != 0) files::fail_to("write", folder);
    } else if (errno != ENOENT) {
        files::fail_to("open", folder + "/committed");
    }
    remove_tree(AT_FDCWD, folder, folder);
}

std::vector<std::string> groups_with_moments(Homes const& homes) {
    std::vector<std::string> groups;
    std::error_code error;
    for (std::filesystem::directory_iterator each(folder_of_moments(homes), error), end; !error && each != end;
         each.increment(error))
        groups.push_back(each->path().filename());
    return groups;
}

}  // namespace clusterd::copying
