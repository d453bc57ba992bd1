#include "clusterd/features/data/job/mirrors/backing_disk.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/disk_signatures.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/wire/config_hash.hpp"
#include "resources/storage/disk_identity.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <stdexcept>

namespace clusterd::mirrors {
namespace {

constexpr std::int64_t head_bytes = 5 << 20;
constexpr std::int64_t tail_bytes = 1 << 20;
constexpr std::int64_t superblock_bytes = 4096;

std::uint64_t big_endian(std::string_view bytes) {
    std::uint64_t number = 0;
    for (char const byte : bytes) number = number << 8U | static_cast<unsigned char>(byte);
    return number;
}

class OpenDisk {
public:
    OpenDisk(std::string const& path, int access) : path_(path) {
        if (sysfs_of(path).empty()) throw std::runtime_error(path + " does not exist, or is not a disk. 'lsblk' lists the disks");
        fd_ = UniqueFd(::open(path.c_str(), access | O_CLOEXEC));
        if (!fd_ && errno == EBUSY)
            throw std::runtime_error(
                fmt::format("{0} is in use: it is mounted, or belongs to a mirror, RAID, LVM or swap. See 'lsblk {0}'", path));
        if (!fd_) fail("open");
        size_ = ::lseek(fd_.get(), 0, SEEK_END);
        if (size_ < smallest_disk) throw std::runtime_error(path + " is smaller than 16 MiB. Choose another disk");
        if ((access & O_EXCL) == 0) return;
        if (::ioctl(fd_.get(), BLKFLSBUF, 0) != 0) fail("drop the cache of");  // DRBD and other machines write past the cache.
    }

    std::int64_t size() const { return size_; }
    std::int64_t superblock_offset() const { return (size_ / superblock_bytes - 1) * superblock_bytes; }

    int property(unsigned long request) const {
        int value = 0;
        if (::ioctl(fd_.get(), request, &value) != 0) fail("examine");
        return value;
    }

    std::string read(std::int64_t offset, std::int64_t count) const {
        std::string bytes(static_cast<std::size_t>(count), '\0');
        if (::pread(fd_.get(), bytes.data(), bytes.size(), offset) != count) fail("read");
        return bytes;
    }

    void zero(std::int64_t offset, std::int64_t count) const {
        std::string const zeros(static_cast<std::size_t>(count), '\0');
        if (::pwrite(fd_.get(), zeros.data(), zeros.size(), offset) != count || ::fsync(fd_.get()) != 0) fail("write to");
    }

    // The "device UUID" of DRBD's metadata. libblkid does not recognise all the states of that metadata.
    std::string mirror_id() const { return mirror_id_in(read(superblock_offset(), superblock_bytes)); }

    static std::string mirror_id_in(std::string const& block) {
        std::uint64_t const magic = big_endian(block.substr(60, 4));
        if (magic != version_8 && magic != version_8_unclean && magic != version_9) return {};
        return fmt::format("{:016x}", big_endian(block.substr(magic == version_9 ? 48 : 40, 8)));
    }

    // DRBD and xfs write past the cache.
    void forget_cache() const { ::posix_fadvise(fd_.get(), 0, 0, POSIX_FADV_DONTNEED); }

    std::optional<std::uint8_t> node_id() const {
        forget_cache();
        std::string const block = read(superblock_offset(), superblock_bytes);
        std::uint64_t const id = big_endian(block.substr(92, 4));
        if (big_endian(block.substr(60, 4)) != version_9 || id > 1) return std::nullopt;
        return static_cast<std::uint8_t>(id);
    }

private:
    static constexpr std::uint64_t version_8 = 0x8374026b, version_8_unclean = 0x8374026c, version_9 = 0x8374026d;

    [[noreturn]] void fail(char const* action) const {
        throw std::runtime_error(fmt::format("cannot {} {}: {}", action, path_, errno_text()));
    }

    std::string path_;
    UniqueFd fd_;
    std::int64_t size_ = 0;
};

bool has_mirror_id(std::string const& path, std::string const& id) {
    try {
        // The exclusive open excludes the members of a RAID or multipath map. On another disk, it could make a mount fail.
        return OpenDisk(path, O_RDONLY).mirror_id() == id && OpenDisk(path, O_RDONLY | O_EXCL).mirror_id() == id;
    } catch (std::runtime_error const&) {
        return false;
    }
}

}  // namespace

std::filesystem::path sysfs_of(std::string const& path) {
    struct stat facts{};
    if (::stat(path.c_str(), &facts) != 0 || !S_ISBLK(facts.st_mode)) return {};
    std::error_code ignored;
    return std::filesystem::canonical(fmt::format("/sys/dev/block/{}:{}", major(facts.st_rdev), minor(facts.st_rdev)), ignored);
}

std::int64_t bytes_of_device(std::string const& path) {
    std::int64_t sectors = 0;
    if (std::filesystem::path const folder = sysfs_of(path); !folder.empty()) std::ifstream(folder / "size") >> sectors;
    return 512 * sectors;
}

MirrorDisk examine_disk(std::string const& path) {
    OpenDisk const disk(path, O_RDONLY | O_EXCL);
    if (disk.property(BLKROGET) != 0) throw std::runtime_error(path + " is read-only. Choose another disk");
    std::string const head = disk.read(0, head_bytes);
    std::string const tail = disk.read(disk.size() - tail_bytes, tail_bytes);
    auto const size = static_cast<std::uint64_t>(disk.size());
    auto const signatures = os::find_signatures({size, head, tail, size - tail.size()});
    if (!signatures) throw std::runtime_error(signatures.error());
    std::string const both_ends = head + tail;
    MirrorDisk found{.bytes = disk.size(),
                     .sector_bytes = disk.property(BLKSSZGET),
                     .mirror_id = disk.mirror_id(),
                     .fingerprint = to_hex(hash_config(both_ends))};
    for (os::DiskSignature const& each : *signatures)
        if (each.type != "drbd" || found.mirror_id.empty()) found.contents.push_back(each.type);
    if (!found.mirror_id.empty()) found.contents.emplace_back("drbd");
    if (found.contents.empty() && both_ends != std::string(both_ends.size(), '\0')) found.contents.emplace_back("unknown data");
    if (found.contents.size() == 1 && found.contents[0] != "ext2")
        found.filesystem_bytes = static_cast<std::int64_t>(filesystem_size(found.contents[0], head));
    return found;
}

std::int64_t filesystem_bytes_on(std::string const& path, std::string const& type) {
    OpenDisk const disk(path, O_RDONLY);
    if (type == "xfs") disk.forget_cache();
    return static_cast<std::int64_t>(filesystem_size(type, disk.read(0, superblock_bytes)));
}

bool disks_overlap(std::string const& first, std::string const& second) {
    std::filesystem::path const one = sysfs_of(first);
    std::filesystem::path const two = sysfs_of(second);
    return !one.empty() && !two.empty() && (one == two || one.parent_path() == two || two.parent_path() == one);
}

std::string find_disk(MirrorRecord const& record) {
    if (has_mirror_id(record.disk, record.id)) return record.disk;
    std::vector<std::string> found;
    for (auto const& entry : std::filesystem::directory_iterator("/sys/class/block")) {
        std::string const path = "/dev/" + entry.path().filename().string();
        if (!path.starts_with("/dev/drbd") && !path.starts_with("/dev/sr") && has_mirror_id(path, record.id)) found.push_back(path);
    }
    // A disk can end with the same block as its last partition, whose name is longer.
    std::ranges::sort(found);
    if (found.size() == 2 && disks_overlap(found[0], found[1])) return found[1];
    if (found.empty()) throw std::runtime_error(fmt::format("its disk, which was {}, is missing or in use", record.disk));
    if (found.size() > 1)
        throw std::runtime_error(fmt::format("{} are copies of its disk. Disconnect all but one", fmt::join(found, " and ")));
    return found[0];
}

std::optional<std::uint8_t> node_id_on_disk(std::string const& path) {
    return OpenDisk(path, O_RDONLY).node_id();
}

// DRBD moves its metadata before it uses new space, so everything behind the newest metadata is zero.
std::optional<std::int64_t> end_of_metadata(std::string const& device, MirrorRecord const& record) {
    OpenDisk const disk(device, O_RDONLY);
    disk.forget_cache();
    for (std::int64_t end = disk.size(); end >= std::max(record.own_bytes(), smallest_disk); end -= mirror_file_unit) {
        std::string const block = disk.read(end - superblock_bytes, superblock_bytes);
        if (OpenDisk::mirror_id_in(block) == record.id) return end;
        if (block.find_first_not_of('\0') != std::string::npos) break;
    }
    return std::nullopt;
}

void overwrite_disk(std::string const& path, MirrorOverwrite extent) {
    if (extent == MirrorOverwrite::nothing) return;
    OpenDisk const disk(path, O_RDWR | O_EXCL);
    if (extent == MirrorOverwrite::everything) {
        disk.zero(disk.size() - tail_bytes, tail_bytes);
        disk.zero(0, head_bytes);
    } else if (!disk.mirror_id().empty()) {
        disk.zero(disk.superblock_offset(), superblock_bytes);
    }
}

}  // namespace clusterd::mirrors
