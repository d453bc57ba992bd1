#include "resources/storage/position_block.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "resources/storage/block_reader.hpp"
#include "resources/storage/disk_identity.hpp"

#include <fcntl.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <chrono>

namespace clusterd {
namespace {

constexpr std::int64_t disk_block_bytes = 4096;
constexpr std::string_view disk_position_label = "clusterd's position of this disk: ";
constexpr std::int64_t stamp_tolerance_ms = 2000;

struct alignas(disk_block_bytes) DiskBlock : std::array<char, disk_block_bytes> {};

struct StoredPosition {
    std::int64_t number = 0, written_ms = 0;
};

StoredPosition position_in(DiskBlock const& block) {
    constexpr std::size_t longest_numbers = 36;
    if (!std::string_view(block.data(), block.size()).starts_with(disk_position_label)) return {};
    StoredPosition stored;
    std::istringstream numbers(std::string(block.data() + disk_position_label.size(), longest_numbers));
    bool const is_valid = numbers >> stored.number >> stored.written_ms && stored.number < INT64_MAX / 2 && stored.written_ms > 0;
    return is_valid ? stored : StoredPosition{};
}

// A reader on DRBD's secondary would disturb it, and its halves may differ on purpose.
std::string uuid_of_shared_disk(std::string const& device) {
    constexpr unsigned major_of_drbd = 147;
    struct stat node{};
    if (::stat(device.c_str(), &node) != 0 || major(node.st_rdev) == major_of_drbd) return {};
    auto const seen = BlockReader(device).look(forever);
    return seen.device ? identify_disk(seen.device->first_bytes).uuid : "";
}

std::optional<StoredPosition> position_on_device(std::string const& device, std::int64_t offset) {
    DiskBlock block{};
    UniqueFd const disk(::open(device.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC));
    if (!disk || ::pread(disk.get(), block.data(), block.size(), offset) <= 0) return std::nullopt;
    return position_in(block);
}

std::int64_t offset_of_first_block(UniqueFd const& file) {
    alignas(fiemap) std::array<char, sizeof(fiemap) + sizeof(fiemap_extent)> room{};
    auto* const map = reinterpret_cast<fiemap*>(room.data());
    map->fm_length = disk_block_bytes;
    map->fm_extent_count = 1;
    bool const is_mapped = ::ioctl(file.get(), FS_IOC_FIEMAP, map) == 0 && map->fm_mapped_extents == 1;
    return is_mapped ? static_cast<std::int64_t>(map->fm_extents[0].fe_physical) : 0;
}

// Some servers refuse to start beside a lost+found, so none is created. Users may be able to write to the top of the filesystem.
Result<UniqueFd> open_disk_position(std::string const& device, std::string const& point, bool may_use_top) {
    struct stat node{}, facts{};
    auto const is_on_disk = [&](UniqueFd const& entry) {
        return entry && ::fstat(entry.get(), &facts) == 0 && facts.st_dev == node.st_rdev;
    };
    UniqueFd const top(::open(point.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (::stat(device.c_str(), &node) != 0 || !is_on_disk(top)) return Error{""};
    UniqueFd const folder(::openat(top.get(), "lost+found", O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    bool const has_folder = is_on_disk(folder) && facts.st_uid == 0 && (facts.st_mode & (S_IWGRP | S_IWOTH)) == 0;
    if (!has_folder && !may_use_top) return Error{"it has no lost+found of root's"};
    int const parent = has_folder ? folder.get() : top.get();
    char const* const name = has_folder ? "clusterd-position" : ".clusterd-position";
    constexpr int flags = O_NOFOLLOW | O_NONBLOCK | O_DIRECT | O_SYNC | O_CLOEXEC;
    UniqueFd file(::openat(parent, name, flags | O_RDWR | O_CREAT, 0600));
    int const error = errno;
    if (!file && error == EROFS) file = UniqueFd(::openat(parent, name, flags | O_RDONLY));
    if (!file) return Error{error == EROFS ? "it is read-only" : "its position cannot be opened: " + errno_text(error)};
    if (!is_on_disk(file) || !S_ISREG(facts.st_mode) || facts.st_uid != 0 || facts.st_nlink != 1)
        return Error{fmt::format("its file {} is not root's", name)};
    return file;
}

// A restore of files brings an old position with a new time of change. A copy of the blocks keeps both.
std::int64_t trusted_number_in(UniqueFd const& file) {
    DiskBlock block{};
    struct stat facts{};
    if (::pread(file.get(), block.data(), block.size(), 0) <= 0 || ::fstat(file.get(), &facts) != 0) return 0;
    StoredPosition const stored = position_in(block);
    std::int64_t const changed_ms = facts.st_ctim.tv_sec * 1000 + facts.st_ctim.tv_nsec / 1'000'000;
    return std::abs(changed_ms - stored.written_ms) <= stamp_tolerance_ms ? stored.number : 0;
}

}  // namespace

DiskPosition advance_disk_position(std::string const& device, std::string const& point, DiskPosition const& known,
                                   bool refuses_older) {
    std::string const uuid = uuid_of_shared_disk(device);
    if (uuid.empty()) return {};
    auto const file = open_disk_position(device, point, known.is_binding);
    if (!file) return {.obstacle = file.error()};
    ::flock(file->get(), LOCK_EX);  // A job and the driver may write at the same time.
    DiskPosition result{uuid, trusted_number_in(*file)};
    result.went_back = uuid == known.uuid && !known.is_waived && result.number > 0 && result.number < known.number;
    if (!result.went_back || !refuses_older) {
        auto const now = std::chrono::system_clock::now().time_since_epoch();
        std::int64_t const now_ms = std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
        // The time keeps the number above those that this node has not heard of.
        result.number = std::max({result.number, known.number, now_ms}) + 1;
        DiskBlock block{};
        fmt::format_to(block.data(), "{}{} {}\n", disk_position_label, result.number, now_ms);
        if (::pwrite(file->get(), block.data(), block.size(), 0) != disk_block_bytes)
            return {.went_back = result.went_back,
                    .obstacle = errno == EBADF ? "it is read-only" : "its position cannot be written: " + errno_text()};
    }
    std::int64_t const offset = offset_of_first_block(*file);
    // With data=journal, the block is not in its place yet.
    if (position_on_device(device, offset).value_or(StoredPosition{}).number == result.number) result.offset = offset;
    return result;
}

DiskPosition read_disk_position(std::string const& device, DiskPosition const& wanted) {
    std::string const uuid = uuid_of_shared_disk(device);
    auto const stored = uuid.empty() || wanted.offset == 0 ? std::nullopt : position_on_device(device, wanted.offset);
    if (!stored) return {};
    return {.uuid = uuid,
            .number = std::max<std::int64_t>(stored->number, 0),
            .offset = wanted.offset,
            .went_back = uuid == wanted.uuid && stored->number < wanted.number};
}

}  // namespace clusterd
