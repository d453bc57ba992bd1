#include "clusterd/features/data/job/mirrors/logical_volume.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/job/mirrors/backing_disk.hpp"
#include "clusterd/features/data/job/mirrors/preconditions.hpp"
#include "clusterd/features/data/job/mirrors/storage_tools.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "config/text/sizes.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <filesystem>
#include <sstream>

namespace clusterd::mirrors {
namespace {

std::string volume_group_of(MirrorRecord const& record) {
    return std::filesystem::path(record.disk).parent_path().filename();
}

std::string volume_tag_of(MirrorRecord const& record) {
    return "clusterd-mirror-" + record.id;
}

// A reserve gets this name once it is zero.
std::string reserve_of(MirrorRecord const& record) {
    return record.disk + ".reserved";
}

std::string reserve_tag_of(MirrorRecord const& record) {
    return "clusterd-reserve-" + record.id;
}

// LVM's warnings go to standard error.
std::string lvm_report(char const* program, std::string const& fields, std::string const& subject) {
    return value_or_throw(os::output_of({program, "--noheadings", "--units=b", "--nosuffix", "--options=" + fields, "--", subject},
                                        os::system_query));
}

void free_reserve(MirrorRecord const& record) {
    run_tool({"lvremove", "--yes", "--config", "devices/issue_discards=0", "@" + reserve_tag_of(record)});
}

}  // namespace

bool lacks_logical_volume(MirrorRecord const& record) {
    return record.has_own_volume() && !std::filesystem::exists(record.disk);
}

MirrorRoom room_of_logical_volume(MirrorRecord const& record) {
    std::int64_t total = 0, free = 0;
    std::istringstream(lvm_report("vgs", "vg_size,vg_free", volume_group_of(record))) >> total >> free;
    std::int64_t const limit =
        free + bytes_of_device(record.disk) + bytes_of_device(reserve_of(record)) + bytes_of_device(reserve_of(record) + "-new");
    return {limit - total / 10, limit};
}

void reserve_extents(MirrorRecord const& record, std::int64_t bytes) {
    std::int64_t const missing = bytes - bytes_of_device(record.disk);
    if (missing > 0 && bytes_of_device(reserve_of(record)) >= missing) return;
    free_reserve(record);
    if (missing <= 0) return;
    std::filesystem::path const fresh = reserve_of(record) + "-new";
    run_tool({"lvcreate", "--yes", "--name", fresh.filename(), "--size", fmt::format("{}b", missing), "--addtag",
              volume_tag_of(record), "--addtag", reserve_tag_of(record), "--", volume_group_of(record)});
    run_tool({"blkdiscard", "--zeroout", fresh});
    run_tool({"sync", fresh});
    run_tool({"lvrename", fresh, reserve_of(record)});
}

void extend_logical_volume(MirrorRecord const& record, std::int64_t bytes) {
    reserve_extents(record, bytes);
    if (bytes <= bytes_of_device(record.disk)) return;
    std::vector<std::string> argv{"lvextend", "--size", fmt::format("{}b", bytes), record.disk};
    std::istringstream ranges(lvm_report("lvs", "seg_pe_ranges", reserve_of(record)));
    for (std::string range; ranges >> range;) argv.push_back(range);
    free_reserve(record);
    run_tool(argv);
}

void trim_volume_to_metadata(MirrorRecord const& record) {
    if (!std::filesystem::exists(record.disk)) return;
    auto const end = end_of_metadata(record.disk, record);
    if (!end || *end == bytes_of_device(record.disk)) return;
    if (std::int64_t const used = filesystem_bytes_on(record.disk, "ext4"); used > 0 && used <= mirror_capacity(*end))
        run_tool({"lvreduce", "--force", "--yes", "--size", fmt::format("{}b", *end), record.disk});
}

MirrorDisk plan_logical_volume(MirrorRecord const& record, MirrorSurroundings const& surroundings) {
    std::string const group = volume_group_of(record);
    auto const listing = try_tool({"vgs", "--noheadings", "--units=b", "--nosuffix", "--options=vg_free,pv_name", "--", group});
    if (!listing)
        throw std::runtime_error(fmt::format("the volume group {} cannot be used: {}. 'vgs' lists the groups", group,
                                             trim_end(listing.error(), ". \n")));
    MirrorDisk disk{.bytes = *record.volume_bytes};
    std::int64_t room = 0;
    for (std::string_view const line : split_lines(*listing)) {
        std::int64_t free_bytes = 0;
        std::string device;
        if (!(std::istringstream(std::string(line)) >> free_bytes >> device)) continue;  // It is a warning.
        room = free_bytes;
        check_disk_is_spare(device, surroundings);
        int sector = 0;
        if (::ioctl(UniqueFd(::open(device.c_str(), O_RDONLY | O_CLOEXEC)).get(), BLKSSZGET, &sector) != 0)
            throw std::runtime_error(fmt::format("cannot examine {} of the volume group {}: {}", device, group, errno_text()));
        disk.sector_bytes = std::max<std::int64_t>(disk.sector_bytes, sector);
    }
    if (room < disk.bytes)
        throw std::runtime_error(fmt::format(
            "the mirror needs {}, but the volume group {} has only {} free. Extend the group, or choose a smaller --size",
            disk_size_text(disk.bytes), group, disk_size_text(room)));
    return disk;
}

void create_logical_volume(MirrorRecord const& record) {
    run_tool({"lvcreate", "--yes", "--name", record.name, "--size", fmt::format("{}b", *record.volume_bytes), "--addtag",
              volume_tag_of(record), "--", volume_group_of(record)});
}

void remove_logical_volume(MirrorRecord const& record) {
    run_tool({"lvremove", "--yes", "@" + volume_tag_of(record)});
}

}  // namespace clusterd::mirrors
