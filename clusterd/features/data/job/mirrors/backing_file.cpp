#include "clusterd/features/data/job/mirrors/backing_file.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <linux/fiemap.h>
#include <linux/loop.h>
#include <linux/magic.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <algorithm>
#include <filesystem>
#include <stdexcept>
#include <thread>
#include <vector>

namespace clusterd::mirrors {
namespace {

constexpr std::int64_t mebibyte = 1 << 20;
constexpr unsigned long list_extents = _IOWR('f', 11, fiemap);  // FS_IOC_FIEMAP. <linux/fs.h> clashes with <sys/mount.h>.

[[noreturn]] void fail_on_file(char const* action, std::string const& path) {
    throw std::runtime_error(fmt::format("cannot {} {}: {}", action, path, errno_text()));
}

UniqueFd open_backing_file(std::string const& path, int flags = 0) {
    UniqueFd file(::open(path.c_str(), O_RDWR | O_CLOEXEC | O_NOFOLLOW | flags, 0600));
    if (!file && errno == ENOENT) throw std::runtime_error(fmt::format("its file {} is missing", path));
    if (!file) fail_on_file("open", path);
    return file;
}

// The lock belongs to the open file, so the loop device keeps it. A device that was just closed lasts for another moment.
UniqueFd open_unattached_file(std::string const& path, int flags = 0) {
    UniqueFd file = open_backing_file(path, flags);
    for (int attempt = 0; ::flock(file.get(), LOCK_EX | LOCK_NB) != 0; ++attempt) {
        if (attempt == 100) throw std::runtime_error(fmt::format("{0} is in use. See 'losetup -j {0}'", path));
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
    return file;
}

std::int64_t size_of_file(UniqueFd const& file) {
    return ::lseek(file.get(), 0, SEEK_END);
}

void allocate(UniqueFd const& file, std::string const& path, int mode, std::int64_t offset, std::int64_t end) {
    if (::fallocate(file.get(), mode, offset, end - offset) != 0 || ::fsync(file.get()) != 0)
        fail_on_file("reserve the space of", path);
}

// The next allocated parts of the file. SEEK_HOLE would take those that were never written for holes.
std::vector<fiemap_extent> extents_from(UniqueFd const& file, std::string const& path, std::int64_t offset) {
    constexpr unsigned most = 512;
    std::vector<std::uint64_t> buffer((sizeof(fiemap) + most * sizeof(fiemap_extent)) / sizeof(std::uint64_t));
    auto* const map = reinterpret_cast<fiemap*>(buffer.data());
    map->fm_start = static_cast<std::uint64_t>(offset);
    map->fm_length = FIEMAP_MAX_OFFSET - map->fm_start;
    map->fm_extent_count = most;
    if (::ioctl(file.get(), list_extents, map) != 0) fail_on_file("examine", path);
    return {map->fm_extents, map->fm_extents + map->fm_mapped_extents};
}

void disable_discards(std::string const& device) {
    std::string const setting = fmt::format("/sys/block/{}/queue/discard_max_bytes", device.substr(device.rfind('/') + 1));
    UniqueFd const file(::open(setting.c_str(), O_WRONLY | O_CLOEXEC));
    if (!file || !os::write_all(file.get(), "0")) fail_on_file("write to", setting);
}

std::filesystem::path existing_folder_of(std::string const& path) {
    std::filesystem::path folder = std::filesystem::path(path).parent_path();
    while (!std::filesystem::exists(folder)) folder = folder.parent_path();
    return folder;
}

}  // namespace

MirrorRoom room_of_file(std::string const& path) {
    struct statfs place{};
    if (::statfs(existing_folder_of(path).c_str(), &place) != 0) fail_on_file("examine", path);
    struct stat file{};
    std::int64_t const own = ::stat(path.c_str(), &file) == 0 ? file.st_blocks * 512 : 0;
    std::int64_t const total = static_cast<std::int64_t>(place.f_blocks) * place.f_frsize, gibibyte = 1024 * mebibyte;
    auto const leaving = [&](std::int64_t rest) {
        return own + std::max<std::int64_t>(static_cast<std::int64_t>(place.f_bavail) * place.f_frsize - rest, 0);
    };
    return {leaving(std::clamp(total / 5, std::min(total / 3, 2 * gibibyte), 50 * gibibyte)),
            leaving(std::min(total / 20, gibibyte))};
}

AttachedFile::AttachedFile(std::string const& path, std::int64_t sector_bytes)
    : AttachedFile(open_unattached_file(path, O_DIRECT), path, sector_bytes) {}

AttachedFile::AttachedFile(UniqueFd const& file, std::string const& path, std::int64_t sector_bytes) {
    UniqueFd const control(::open("/dev/loop-control", O_RDWR | O_CLOEXEC));
    if (!control) throw std::runtime_error("loop devices are not available: /dev/loop-control: " + errno_text());
    loop_config config{};
    config.fd = static_cast<unsigned>(file.get());
    config.block_size = static_cast<unsigned>(sector_bytes);
    config.info.lo_flags = LO_FLAGS_AUTOCLEAR | LO_FLAGS_DIRECT_IO;
    // Another program may take the free device first.
    for (int attempt = 0;; ++attempt) {
        device_ = fmt::format("/dev/loop{}", ::ioctl(control.get(), LOOP_CTL_GET_FREE));
        loop_ = UniqueFd(::open(device_.c_str(), O_RDWR | O_CLOEXEC));
        if (loop_ && ::ioctl(loop_.get(), LOOP_CONFIGURE, &config) == 0) break;
        if ((errno != EBUSY && errno != ENXIO) || attempt == 50) fail_on_file("attach a loop device to", path);
        std::this_thread::sleep_for(std::chrono::milliseconds(20));
    }
    // The kernel falls back to its cache without an error, and writing through two caches can deadlock when memory is short.
    if (::ioctl(loop_.get(), LOOP_GET_STATUS64, &config.info) != 0 || (config.info.lo_flags & LO_FLAGS_DIRECT_IO) == 0)
        throw std::runtime_error(fmt::format("the filesystem of {} does not support direct I/O", path));
    disable_discards(device_);
}

std::int64_t check_place_of_file(std::string const& path, std::int64_t bytes) {
    std::filesystem::path const folder = existing_folder_of(path);
    struct statfs place{};
    if (::statfs(folder.c_str(), &place) != 0) fail_on_file("examine", folder);
    if (place.f_type != EXT4_SUPER_MAGIC && place.f_type != XFS_SUPER_MAGIC)
        throw std::runtime_error(
            fmt::format("{} is not on ext4 or xfs, so a file there cannot keep its space reserved. Mount such a filesystem on {}",
                        folder.string(), std::filesystem::path(path).parent_path().string()));
    if (std::int64_t const limit = room_of_file(path).limit; bytes > limit)
        throw std::runtime_error(
            fmt::format("{} needs {} MiB, but its filesystem can spare only {} MiB. Free some space, or choose a smaller --size",
                        path, bytes / mebibyte, limit / mebibyte));
    UniqueFd const sample(::open(folder.c_str(), O_TMPFILE | O_RDWR | O_DIRECT | O_CLOEXEC, 0600));
    if (!sample) fail_on_file("use direct I/O in", folder);
    if (::fallocate(sample.get(), 0, 0, mebibyte) != 0) fail_on_file("preallocate a file in", folder);
    try {
        AttachedFile const trial(sample, path, small_sector_bytes);
        return small_sector_bytes;
    } catch (std::runtime_error const&) {
        AttachedFile const trial(sample, path, file_sector_bytes);
        return file_sector_bytes;
    }
}

void create_backing_file(std::string const& path, std::int64_t bytes) {
    delete_backing_file(path);
    std::filesystem::path const folder = std::filesystem::path(path).parent_path();
    std::filesystem::create_directories(folder);
    std::filesystem::permissions(folder, std::filesystem::perms::owner_all);
    try {
        allocate(open_backing_file(path, O_CREAT | O_EXCL), path, 0, 0, bytes);
    } catch (std::runtime_error const&) {
        std::filesystem::remove(path);  // A failed allocation keeps what it got, which is all the free space.
        throw;
    }
    for (std::filesystem::path const& entry : {std::filesystem::path(path), folder, folder.parent_path()})
        if (auto const synced = os::sync_directory_of(entry); !synced) throw std::runtime_error(synced.error());
}

void delete_backing_file(std::string const& path) {
    if (!std::filesystem::exists(path)) return;
    UniqueFd const locked = open_unattached_file(path);
    std::filesystem::remove(path);
    if (auto const synced = os::sync_directory_of(path); !synced) throw std::runtime_error(synced.error());
}

std::int64_t offset_on_disk(UniqueFd const& file, std::string const& path, std::int64_t offset) {
    auto const extents = extents_from(file, path, offset);
    if (extents.empty() || static_cast<std::int64_t>(extents.front().fe_logical) > offset) return -1;
    return static_cast<std::int64_t>(extents.front().fe_physical - extents.front().fe_logical) + offset;
}

void fill_holes(std::string const& path) {
    UniqueFd const file = open_backing_file(path);
    std::int64_t const size = size_of_file(file);
    // The mirror's writes wait for each allocation, so only the holes get one.
    std::int64_t end = 0;
    for (auto extents = extents_from(file, path, 0); !extents.empty() && end < size; extents = extents_from(file, path, end))
        for (fiemap_extent const& extent : extents) {
            auto const start = static_cast<std::int64_t>(extent.fe_logical);
            if (end < std::min(start, size)) allocate(file, path, FALLOC_FL_KEEP_SIZE, end, std::min(start, size));
            end = start + static_cast<std::int64_t>(extent.fe_length);
        }
    if (end < size) allocate(file, path, FALLOC_FL_KEEP_SIZE, end, size);
}

void reserve_room(std::string const& path, std::int64_t bytes) {
    UniqueFd const file = open_backing_file(path);
    std::int64_t const size = size_of_file(file);
    if (bytes > size) return allocate(file, path, FALLOC_FL_KEEP_SIZE, size, bytes);
    if (::ftruncate(file.get(), size) != 0) fail_on_file("free the space behind", path);
}

void resize_backing_file(std::string const& path, std::string const& device, std::int64_t bytes) {
    UniqueFd const file = open_backing_file(path);
    if (std::int64_t const size = size_of_file(file); bytes > size) allocate(file, path, FALLOC_FL_KEEP_SIZE, size, bytes);
    if (::ftruncate(file.get(), bytes) != 0 || ::fsync(file.get()) != 0) fail_on_file("resize", path);
    UniqueFd const loop(::open(device.c_str(), O_RDONLY | O_CLOEXEC));
    if (!loop || ::ioctl(loop.get(), LOOP_SET_CAPACITY, 0) != 0) fail_on_file("resize", device);
}

}  // namespace clusterd::mirrors
