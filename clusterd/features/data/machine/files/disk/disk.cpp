#include "clusterd/features/data/machine/files/disk/disk.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <cstdio>

namespace clusterd::files {

void Disk::write(int fd, std::string_view bytes, std::string const& shown) {
    if (!os::write_all(fd, bytes)) fail_to("write", shown);
    // Unwritten data must not pile up, or the fsync of a decision on the same filesystem would wait for all of it.
    ::sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE);
}

void Disk::sync(int fd, std::string const& shown) {
    if (::fsync(fd) != 0) fail_to("write", shown);
}

bool Disk::sync_filesystem(int fd, std::string const& shown) {
    struct statfs filesystem{};
    if (::fstatfs(fd, &filesystem) != 0) return false;
    auto const type = static_cast<std::uint32_t>(filesystem.f_type);
    if (type != EXT4_SUPER_MAGIC && type != XFS_SUPER_MAGIC && type != BTRFS_SUPER_MAGIC) return false;
    if (::syncfs(fd) != 0) fail_to("write", shown);
    // Without a journal, syncfs may leave its last writes in the disk's cache.
    sync(fd, shown);
    return true;
}

void Disk::rename(int directory, std::string const& from, std::string const& to, std::string const& shown) {
    if (::renameat(directory, from.c_str(), directory, to.c_str()) != 0) fail_to("replace", shown);
}

bool Disk::remove(int directory, std::string const& name, std::string const& shown) {
    if (::unlinkat(directory, name.c_str(), 0) == 0 || errno == ENOENT) return true;
    if (errno == EISDIR && ::unlinkat(directory, name.c_str(), AT_REMOVEDIR) == 0) return true;
    if (errno != ENOTEMPTY && errno != EBUSY) fail_to("change", shown);
    return false;
}

void fail_to(char const* verb, std::string const& path) {
    throw Failure(fmt::format("cannot {} {}: {}", verb, path, errno_text()));
}

std::vector<std::string> names_in_directory(int directory, std::string const& shown) {
    os::DirectoryListing listing = os::list_directory(directory);
    if (!listing.is_complete) fail_to("list", shown);
    return std::move(listing.names);
}

}  // namespace clusterd::files
