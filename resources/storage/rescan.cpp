#include "resources/storage/rescan.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"
#include "config/text/sizes.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/storage/block_reader.hpp"
#include "resources/storage/disk_identity.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <fcntl.h>
#include <linux/loop.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <filesystem>

namespace clusterd {
namespace {

using SysfsFolder = std::filesystem::path;

std::string sysfs_value(std::filesystem::path const& file) {
    return std::string(trim(read_inspected_file(file).value_or("")));
}

void write_trigger(std::filesystem::path const& file) {
    if (UniqueFd const trigger{::open(file.c_str(), O_WRONLY | O_CLOEXEC)}) (void)os::write_all(trigger.get(), "1");
}

Result<Done> run_resizer(std::vector<std::string> const& argv) {
    InspectionOutput const result = run_for_inspection(argv);
    if (result.exit_code == 0) return Done{};
    return Error{fmt::format("'{}' failed: {}", fmt::join(argv, " "), result.last_line())};
}

std::string node_of(SysfsFolder const& disk) {
    return "/dev/" + disk.filename().string();
}

// The page cache does not notice that the other node has changed the partition table.
void forget_cached_table(std::string const& node) {
    if (UniqueFd const disk{::open(node.c_str(), O_RDONLY | O_CLOEXEC)}) ::posix_fadvise(disk.get(), 0, 0, POSIX_FADV_DONTNEED);
}

void rescan_hardware(SysfsFolder const& disk) {
    // A SCSI path that is down would keep the request until it returns.
    if (sysfs_value(disk / "device/state") == "running") write_trigger(disk / "device/rescan");
    write_trigger(disk / "device/rescan_controller");
    // With NVMe's own multipathing, "device" is the subsystem, which has a link to each controller.
    std::error_code error;
    if (!disk.filename().string().starts_with("nvme")) return;
    for (std::filesystem::directory_iterator it(disk / "device", error), end; !error && it != end; it.increment(error))
        write_trigger(it->path() / "rescan_controller");
}

// The disks at the bottom come first, because each layer above takes its size from them.
Result<Done> rescan_layers(SysfsFolder const& disk, std::string const& node) {
    // partx would delete a partition that nobody has open, and add it again.
    UniqueFd const held(::open(node.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    if (std::string const number = sysfs_value(disk / "partition"); !number.empty()) {
        std::string const whole = node_of(disk.parent_path());
        if (auto const done = rescan_layers(disk.parent_path(), whole); !done || !held) return done;
        forget_cached_table(whole);
        return run_resizer({"partx", "--update", "--nr", number, whole});
    }
    rescan_hardware(disk);
    std::error_code error;
    if (std::filesystem::exists(disk / "loop", error) && ::ioctl(held.get(), LOOP_SET_CAPACITY, 0) != 0)
        return Error{fmt::format("cannot resize the loop device {}: {}", node, errno_text())};
    bool has_other_size = false;
    SysfsFolder lower;
    for (std::filesystem::directory_iterator it(disk / "slaves", error), end; !error && it != end; it.increment(error)) {
        lower = std::filesystem::canonical(it->path(), error);
        if (auto const done = rescan_layers(lower, node_of(lower)); !done) return done;
        has_other_size = has_other_size || sysfs_value(lower / "size") != sysfs_value(disk / "size");
    }
    std::string const mapping = sysfs_value(disk / "dm/uuid");
    if (mapping.starts_with("mpath-") && has_other_size)
        return run_resizer({"multipathd", "resize", "map", sysfs_value(disk / "dm/name")});
    if (!mapping.starts_with("part") || mapping.find("-mpath-") == std::string::npos) return Done{};
    forget_cached_table(node_of(lower));
    return run_resizer({"kpartx", "-u", "/dev/mapper/" + sysfs_value(lower / "dm/name")});
}

}  // namespace

Result<Done> rescan_disk(std::string const& device) {
    struct stat node{};
    if (::stat(device.c_str(), &node) != 0 || !S_ISBLK(node.st_mode)) return Error{device + " does not exist, or is not a disk"};
    std::error_code error;
    SysfsFolder const disk =
        std::filesystem::canonical(fmt::format("/sys/dev/block/{}:{}", major(node.st_rdev), minor(node.st_rdev)), error);
    if (error) return Error{fmt::format("cannot find {} in /sys: {}", device, error.message())};
    if (disk.filename().string().starts_with("drbd")) return Done{};
    return rescan_layers(disk, device);
}

void rescan_disk_until(std::string const& device, Instant deadline) {
    Patience<bool>("rescan").run([device](auto const&) { return static_cast<bool>(rescan_disk(device)); }, deadline, true);
}

std::string truncation_of(std::string const& device, Instant deadline) {
    auto const seen = BlockReader(device).look(deadline);
    if (!seen.device) return {};
    std::uint64_t const needed = filesystem_size(identify_disk(seen.device->first_bytes).kind, seen.device->first_bytes);
    if (needed <= seen.device->size) return {};
    return fmt::format("the filesystem has {}, but this node sees only {} of {}, even after a rescan",
                       disk_size_text(static_cast<std::int64_t>(needed)),
                       disk_size_text(static_cast<std::int64_t>(seen.device->size)), device);
}

}  // namespace clusterd
