#include "clusterd/features/data/job/mirrors/half_growth.hpp"

#include "clusterd/features/data/job/mirrors/backing_disk.hpp"
#include "clusterd/features/data/job/mirrors/backing_file.hpp"
#include "clusterd/features/data/job/mirrors/drbd_file.hpp"
#include "clusterd/features/data/job/mirrors/logical_volume.hpp"
#include "clusterd/features/data/job/mirrors/storage_tools.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/file.h>

namespace clusterd::mirrors {
namespace {

// The filesystem cannot have reached beyond the device's earlier end. A kernel may forbid writes to a mounted device.
void zero_old_metadata(MirrorRecord const& record, std::int64_t earlier_end) {
    std::int64_t const metadata = earlier_end - mirror_capacity(earlier_end) + mirror_file_unit;
    std::int64_t const bytes = std::min(metadata, bytes_of_drbd_device(record) - earlier_end);
    if (bytes <= 0 || earlier_end == 0) return;
    (void)try_tool({"dd", "if=/dev/zero", fmt::format("of=/dev/drbd{}", record.number), "bs=1M", "conv=nocreat,notrunc",
                    "iflag=count_bytes", "oflag=seek_bytes,direct", fmt::format("seek={}", earlier_end),
                    fmt::format("count={}", bytes)});
}

}  // namespace

MirrorRoom room_of_half(MirrorRecord const& record) {
    return record.file_bytes ? room_of_file(record.disk) : room_of_logical_volume(record);
}

std::int64_t bytes_of_drbd_device(MirrorRecord const& record) {
    return bytes_of_device(fmt::format("/dev/drbd{}", record.number));
}

// As an inverse, it must succeed on a node that has lost its half.
void reserve_for_half(MirrorRecord const& record, std::int64_t bytes) {
    if (!std::filesystem::exists(record.disk)) return;
    if (record.file_bytes) reserve_room(record.disk, bytes);
    if (record.has_own_volume()) reserve_extents(record, bytes);
}

void enlarge_half(MirrorRecord const& record, std::int64_t bytes) {
    if (!record.can_be_enlarged() || !std::filesystem::exists(record.disk) || !state_of_mirror(record.name).has_disk())
        throw std::runtime_error("the mirror has no file or logical volume. See 'clusterctl status'");
    if (!record.file_bytes) return extend_logical_volume(record, bytes);
    auto const size = static_cast<std::int64_t>(std::filesystem::file_size(record.disk));
    resize_backing_file(record.disk, disk_link(record.name), std::max(size, bytes));
}

// What enlarge_half() adds is zero on both nodes. The old metadata is not, and a verification would report it.
void resize_mirror(MirrorRequest const& request, std::optional<MirrorRecord> const& record) {
    bool const is_alone = request.is_alone.value_or(false);
    MirrorState const now = state_of_mirror(request.record.name);
    if (is_alone ? now.has_met_peer() || now.frozen : !now.primary || now.connection != "Connected")
        throw std::runtime_error("DRBD's role or connection has changed. See 'clusterctl status'");
    bool const is_clean = record && (record->file_bytes || request.file_bytes);
    std::vector<std::string> argv{"drbdadm", "--"};
    if (is_clean) argv.emplace_back("--assume-clean");
    if (is_alone) argv.emplace_back("--assume-peer-has-space");
    argv.insert(argv.end(), {"resize", request.record.name});
    UniqueFd const lock = lock_growth();
    std::int64_t const before = is_clean ? bytes_of_drbd_device(*record) : 0;
    run_tool(argv);
    if (is_clean && now.primary) zero_old_metadata(*record, before);
}

// Only root can open the folder. Without it, the node has no volume of a group, and nothing is zeroed.
UniqueFd lock_growth() {
    UniqueFd folder(::open(std::string(mirror_mounts_directory).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (folder) ::flock(folder.get(), LOCK_EX);
    return folder;
}

}  // namespace clusterd::mirrors
