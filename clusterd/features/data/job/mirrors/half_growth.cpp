#include "clusterd/features/data/job/mirrors/half_growth.hpp"

#include "clusterd/features/data/job/mirrors/backing_disk.hpp"
#include "clusterd/features/data/job/mirrors/backing_file.hpp"
#include "clusterd/features/data/job/mirrors/drbd_file.hpp"
#include "clusterd/features/data/job/mirrors/logical_volume.hpp"
#include "clusterd/features/data/job/mirrors/storage_tools.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/file.h>
#include <fstream>

namespace clusterd::mirrors {
namespace {

// The standby usually sends its new size within this time.
constexpr Duration usual_wait_for_size = std::chrono::seconds(10);

// The owner stores it before DRBD resizes the mirror.
struct ResizeNote {
    Instant made;
    std::int64_t earlier_end = 0;
};

// No mirror's name begins with a dot, and a boot removes the note.
std::filesystem::path resize_note_path(std::string const& mirror) {
    return disk_link(".resizing-" + mirror);
}

std::int64_t end_of_mirror(MirrorState const& state) {
    return static_cast<std::int64_t>(state.size_kib) * 1024;
}

void store_resize_note(std::string const& mirror, MirrorState const& state) {
    std::filesystem::create_directories(resize_note_path(mirror).parent_path());
    value_or_throw(os::replace_file(resize_note_path(mirror), fmt::format("{} {}\n", boot_now().ns, end_of_mirror(state))));
}

std::optional<ResizeNote> read_resize_note(std::string const& mirror) {
    ResizeNote note;
    return std::ifstream(resize_note_path(mirror)) >> note.made.ns >> note.earlier_end ? std::optional(note) : std::nullopt;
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

// What enlarge_half() adds is zero on both nodes. drbdadm would add only a `size` from DRBD's files, and would remember where the
// metadata is. clusterd's own mirrors need neither, so they grow even if those files have an error.
void resize_mirror(MirrorRequest const& request, std::optional<MirrorRecord> const& record) {
    std::string const& name = request.record.name;
    bool const is_alone = request.is_alone.value_or(false), by_standby = request.by_standby.value_or(false);
    MirrorState const now = state_of_mirror(name);
    if (is_alone ? now.has_met_peer() || now.frozen : now.connection != "Connected" || (!now.primary && !by_standby))
        throw std::runtime_error("DRBD's connection or role has changed. See 'clusterctl status'");
    if (now.primary) store_resize_note(name, now);
    // DRBD may already be copying the new part.
    if (by_standby && (now.primary || !now.mirrored())) return;
    std::vector<std::string> argv{"drbdadm", "resize", name};
    if (record) argv = {"drbdsetup", "resize", std::to_string(record->number)};
    if (record && (record->file_bytes || request.file_bytes)) argv.emplace_back("--assume-clean");
    if (record && is_alone) argv.emplace_back("--assume-peer-has-space");
    run_tool(argv);
}

// While the receiver waits, DRBD reports that it holds back new writes. The first seconds cover a size that is still on its way.
void require_no_wait_for_size(std::string const& mirror) {
    auto const note = read_resize_note(mirror);
    if (!note) return;
    std::string const events = value_or_throw(try_tool({"drbdsetup", "events2", "--now", "--statistics", mirror}));
    MirrorState const now = read_mirror_state(events);
    if (!now.primary || end_of_mirror(now) != note->earlier_end) return;
    if (boot_now() < note->made + usual_wait_for_size || events.find(" blocked:upper") != std::string::npos)
        throw std::runtime_error("the mirror is growing, so its writes wait until DRBD itself gives up the standby");
}

// The filesystem may have grown on the other node since the note was made. A kernel may forbid writes to a mounted device.
void zero_old_metadata(std::string const& mirror, std::string const& device) {
    std::int64_t const end = read_resize_note(mirror).value_or(ResizeNote{}).earlier_end;
    std::int64_t const bytes = std::min(end - mirror_capacity(end) + mirror_file_unit, bytes_of_device(device) - end);
    if (end == 0 || bytes <= 0) return;
    std::filesystem::remove(resize_note_path(mirror));
    if (filesystem_bytes_on(device, "ext4") > end) return;
    (void)try_tool({"dd", "if=/dev/zero", "of=" + device, "bs=1M", "conv=nocreat,notrunc", "iflag=count_bytes",
                    "oflag=seek_bytes,direct", fmt::format("seek={}", end), fmt::format("count={}", bytes)});
}

// Only root can open the folder. Without it, the node has no volume of a group, and nothing is zeroed.
UniqueFd lock_growth() {
    UniqueFd folder(::open(std::string(mirror_mounts_directory).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (folder) ::flock(folder.get(), LOCK_EX);
    return folder;
}

}  // namespace clusterd::mirrors
