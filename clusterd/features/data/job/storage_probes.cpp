#include "clusterd/features/data/job/storage_probes.hpp"

#include "clusterd/features/data/job/mirrors/drbd_file.hpp"
#include "clusterd/features/data/job/mirrors/storage_tools.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/mount_table.hpp"
#include "resources/replication/postgres/formats.hpp"
#include "resources/storage/drbd_commands.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>
#include <unistd.h>
#include <array>
#include <cerrno>
#include <filesystem>
#include <fstream>

namespace clusterd {
namespace {

constexpr std::size_t test_block_bytes = 4096;
// PostgreSQL stops when a log file of 16 MiB does not fit, and deletes the part that did.
constexpr std::uint64_t least_working_space = 32U << 20U;

std::string mirror_disk_path(std::string const& drbd, std::string const& known) {
    if (std::string link = mirrors::disk_link(drbd); ::access(link.c_str(), F_OK) == 0) return link;
    if (!known.empty()) return known;
    auto const output = mirrors::try_tool(drbdadm_command(drbd, {"sh-ll-dev"}));
    return output && output->starts_with("/dev/") ? output->substr(0, output->find('\n')) : "";
}

std::string storage_directory_of(StoragePlace const& place) {
    if (place.postgres_cluster.empty()) return place.directory;
    auto const settings = os::read_file("/etc/postgresql/" + place.postgres_cluster + "/postgresql.conf", 1U << 20U);
    return settings ? postgres::setting_in(*settings, "data_directory").value_or("") : "";
}

// The files of btrfs have a device number of their own.
dev_t disk_mounted_above(std::string const& path) {
    auto const mounts = os::read_mount_table();
    if (!mounts) return 0;
    os::MountEntry nearest;
    for (os::MountEntry const& mount : *mounts) {
        bool const is_above = mount.mount_point == "/" || (path + "/").starts_with(mount.mount_point + "/");
        if (is_above && mount.mount_point.size() >= nearest.mount_point.size()) nearest = mount;
    }
    struct stat source{};
    return nearest.type == "btrfs" && ::stat(nearest.source.c_str(), &source) == 0 ? source.st_rdev : 0;
}

dev_t disk_of_path(std::string const& path, struct stat const& status) {
    return major(status.st_dev) != 0 ? status.st_dev : disk_mounted_above(path);
}

dev_t disk_below_loop(dev_t loop) {
    std::string path;
    std::getline(std::ifstream(fmt::format("/sys/dev/block/{}:{}/loop/backing_file", major(loop), minor(loop))), path);
    struct stat file{};
    return ::stat(path.c_str(), &file) == 0 ? disk_of_path(path, file) : 0;
}

}  // namespace

StorageLocation locate_storage(StoragePlace const& place, StorageLocation known) {
    if (struct stat device{}; !place.shared_device.empty())
        return ::stat(place.shared_device.c_str(), &device) == 0 ? StorageLocation{place.shared_device, device.st_rdev} : known;
    std::string const base = place.drbd.empty() ? storage_directory_of(place) : mirror_disk_path(place.drbd, known.path);
    if (base.empty()) return known;
    std::string const path = place.folder.empty() ? base : base + "/" + place.folder;
    struct stat own{};
    struct stat parent{};
    if (::stat(path.c_str(), &own) != 0) return {path, known.disk};
    if (!place.drbd.empty()) return {path, own.st_rdev, disk_below_loop(own.st_rdev)};
    if (!place.folder.empty() && ::stat(base.c_str(), &parent) == 0 && parent.st_dev == own.st_dev) return {};
    return {path, disk_of_path(path, own)};
}

DiskCounters read_disk_counters(dev_t disk) {
    DiskCounters counters;
    if (disk == 0) return counters;
    std::string const folder = fmt::format("/sys/dev/block/{}:{}", major(disk), minor(disk));
    std::uint64_t skipped = 0;
    std::uint64_t written = 0;
    std::ifstream(folder + "/stat") >> counters.reads >> skipped >> counters.sectors >> counters.read_ms >> counters.writes >>
        skipped >> written >> counters.write_ms;
    counters.sectors += written;
    std::ifstream(folder + "/inflight") >> counters.pending_reads >> counters.pending_writes;
    std::error_code ignored;
    std::filesystem::path const ext4 = "/sys/fs/ext4" / std::filesystem::read_symlink(folder, ignored).filename();
    for (char const* const name : {"errors_count", "warning_count"})
        if (std::uint64_t count = 0; std::ifstream(ext4 / name) >> count) counters.complaints += count;
    return counters;
}

// A filesystem that has shut down refuses to read an attribute. The removal names an attribute that cannot exist, but first waits
// for a frozen filesystem, and fails on a read-only one.
int glance_at_directory(std::string const& path, bool was_full) {
    auto const has_failed = [](auto result) { return result < 0 && storage_fault_of(errno) != StorageFault::none; };
    if (has_failed(::getxattr(path.c_str(), "user.clusterd", nullptr, 0))) return errno;
    if (has_failed(::removexattr(path.c_str(), "clusterd.none"))) return errno;
    struct statvfs space{};
    if (::statvfs(path.c_str(), &space) != 0) return errno;
    std::uint64_t const least = std::min<std::uint64_t>(least_working_space, space.f_blocks * space.f_frsize / 20);
    bool const lacks_bytes = space.f_bavail * space.f_frsize < least + (was_full ? least / 4 : 0);
    return lacks_bytes || (space.f_files != 0 && space.f_favail == 0) ? ENOSPC : 0;
}

bool has_no_free_inode(std::string const& path) {
    struct statvfs space{};
    return ::statvfs(path.c_str(), &space) == 0 && space.f_files != 0 && space.f_favail == 0;
}

// The file has no name, so the directory does not change, and no crash leaves anything behind.
int test_directory(std::string const& path) {
    UniqueFd const directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!directory) return errno;
    UniqueFd const file(::openat(directory.get(), ".", O_TMPFILE | O_RDWR | O_EXCL | O_CLOEXEC, 0600));
    if (!file) return storage_fault_of(errno) != StorageFault::none || ::fsync(directory.get()) != 0 ? errno : 0;
    std::string block(test_block_bytes, 'x');
    if (!os::write_all(file.get(), block) || ::fdatasync(file.get()) != 0) return errno;
    ::posix_fadvise(file.get(), 0, 0, POSIX_FADV_DONTNEED);
    return ::pread(file.get(), block.data(), block.size(), 0) < 0 ? errno : 0;
}

int test_block_device(std::string const& path) {
    alignas(test_block_bytes) std::array<char, test_block_bytes> block{};
    UniqueFd const device(::open(path.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC));
    return !device || ::pread(device.get(), block.data(), block.size(), 0) < 0 ? errno : 0;
}

StorageFault storage_fault_of(int error) {
    if (error == ENOSPC || error == EDQUOT) return StorageFault::full;
    constexpr std::array failures{EIO, EROFS, EUCLEAN, EBADMSG, ENXIO, ENODEV, ENOLINK, EREMOTEIO, ESTALE, ENOTCONN, ETIMEDOUT};
    return std::ranges::count(failures, error) > 0 ? StorageFault::failed : StorageFault::none;
}

}  // namespace clusterd
