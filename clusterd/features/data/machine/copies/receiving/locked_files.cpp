#include "clusterd/features/data/machine/copies/receiving/locked_files.hpp"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>

namespace clusterd::copying {
namespace {

void unlock_entry(WalkedEntry const& entry) {
    UniqueFd const fd(::open(files::path_of_descriptor(entry.fd).c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    int flags = 0;
    if (::ioctl(fd.get(), FS_IOC_GETFLAGS, &flags) != 0) files::fail_to("read the flags of", entry.path);
    flags &= ~(FS_IMMUTABLE_FL | FS_APPEND_FL);
    if (::ioctl(fd.get(), FS_IOC_SETFLAGS, &flags) != 0) files::fail_to("clear the flags of", entry.path);
}

}  // namespace

void LockedFiles::search(int directory, std::string const& path) {
    std::vector<std::string> names = files::names_in_directory(directory, path);
    names.emplace_back();
    for (std::string const& name : names)
        if (struct statx status{}; ::statx(directory, name.c_str(), AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH, 0, &status) == 0)
            if ((status.stx_attributes & (STATX_ATTR_IMMUTABLE | STATX_ATTR_APPEND)) != 0) paths_.insert(files::joined(path, name));
}

// A moment that changes a directory's entries also has a record for that directory.
void LockedFiles::unlock_for(Homes const& homes, Record const& record) {
    if (paths_.empty() || record.path.empty()) return;
    if (paths_.erase(record.path) > 0) homes.look_at(record.path, unlock_entry);
    if (record.kind == RecordKind::set && files::unpacked<Item>(record.bytes).entry.is_directory()) return;
    std::string const prefix = record.path + "/";
    for (auto below = paths_.lower_bound(prefix); below != paths_.end() && below->starts_with(prefix); below = paths_.erase(below))
        homes.look_at(*below, unlock_entry);
}

}  // namespace clusterd::copying
