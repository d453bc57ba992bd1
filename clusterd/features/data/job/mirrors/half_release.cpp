#include "clusterd/features/data/job/mirrors/half_release.hpp"

#include "clusterd/features/data/job/mirrors/storage_tools.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/mount_table.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/replication/detached_work.hpp"
#include "resources/storage/drbd_commands.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>
#include <filesystem>
#include <set>
#include <sstream>

namespace clusterd::mirrors {
namespace {

constexpr char const* nothing_acknowledged = "nothing acknowledged\n";

// Version 0.6.0 stored no size.
std::string counters_of_half(MirrorState const& state) {
    return fmt::format("out-of-sync:{} written:{} size:{}\n", state.behind_kib, state.written_kib, state.size_kib);
}

void remove_release_record(std::string const& path, std::optional<std::string>& contents) {
    std::filesystem::remove(path);
    value_or_throw(os::sync_directory_of(path));
    contents.reset();
}

// The mirror's devices, and those of LVM or LUKS above them, each as "MAJOR:MINOR\n".
std::set<std::string> devices_on_mirror(MirrorState const& state) {
    std::set<std::string> numbers;
    for (std::uint32_t const volume : state.minors) {
        std::vector<std::string> files;
        for (std::string level = fmt::format("/sys/block/drbd{}", volume); !(files = os::glob_paths(level + "/dev", 0)).empty();
             level += "/holders/*")
            for (std::string const& file : files) numbers.insert(value_or_throw(os::read_file(file, 8192)));
    }
    return numbers;
}

// The files of btrfs have a device number of their own.
std::vector<std::string> mounts_on_mirror(MirrorState const& state) {
    std::set<std::string> const devices = devices_on_mirror(state);
    std::vector<std::string> places;
    for (os::MountEntry const& mount : value_or_throw(os::read_mount_table())) {
        struct stat source{};
        dev_t const device = mount.type == "btrfs" && ::stat(mount.source.c_str(), &source) == 0 ? source.st_rdev : mount.device;
        if (devices.contains(fmt::format("{}:{}\n", major(device), minor(device)))) places.push_back(mount.mount_point);
    }
    return places;
}

}  // namespace

void resume_writes(MirrorState const& state) {
    for (std::uint32_t const volume : state.minors) run_tool({"drbdsetup", "resume-io", std::to_string(volume)});
}

HalfRelease::HalfRelease(std::string mirror, std::string const& state_directory)
    : mirror_(std::move(mirror)),
      paths_(release_records(state_directory, mirror_)),
      releasing_(read_inspected_file(paths_.releasing)),
      released_(read_inspected_file(paths_.released)) {}

// A filesystem that is shut down refuses to read an attribute. One that is not may wait for the suspended device.
std::string HalfRelease::obstacle(MirrorState const& state) {
    if (!state.primary || !state.frozen) return "its writes are not suspended";
    for (std::string const& place : mounts_on_mirror(state)) {
        if (probe_.valid() && !has_result(probe_)) return "its filesystem does not answer";
        probe_ = run_detached([place] { return ::getxattr(place.c_str(), "user.clusterd", nullptr, 0) < 0 && errno == EIO; });
        probe_.wait_for(std::chrono::seconds(1));
        if (!has_result(probe_) || !probe_.get()) return place + " is not shut down. If that lasts, reboot this node";
    }
    return {};
}

void HalfRelease::begin(bool with_proof) {
    std::string refusal = obstacle(state_of_mirror(mirror_));
    if (refusal.empty()) {
        std::string const contents = with_proof ? nothing_acknowledged : "";
        value_or_throw(os::replace_file(paths_.releasing, contents));
        releasing_ = contents;
        MirrorState const state = state_of_mirror(mirror_);  // An ill disk may have taken minutes.
        refusal = obstacle(state);
        if (refusal.empty()) return resume_writes(state);
        remove_release_record(paths_.releasing, releasing_);
    }
    throw std::runtime_error("this node's half cannot be released, because " + refusal);
}

void HalfRelease::advance(MirrorState const& state) {
    bool const has_rejoined = state.has_met_peer() && state.disk != "Outdated";  // Before that, DRBD only exchanges its bitmaps.
    if (released_ && (state.primary || has_rejoined)) remove_release_record(paths_.released, released_);
    if (!releasing_ || !state.there) return;
    if (state.primary) {
        // This fails until the guard has unmounted the filesystem.
        for (auto const& command : role_commands(mirror_, state, "secondary")) (void)try_tool(command);
        return;
    }
    if (!state.has_disk()) return;
    if (releasing_ == nothing_acknowledged) {
        std::string const counters = counters_of_half(state);
        value_or_throw(os::replace_file(paths_.released, counters));
        released_ = counters;
    }
    remove_release_record(paths_.releasing, releasing_);
}

// The count of written blocks starts at zero after a boot. An attempt to connect may finish an interrupted growth, and DRBD then
// counts the new part as different. If only one half grows, DRBD adds the peer's differences too, and drops that connection.
bool HalfRelease::has_proof(MirrorState const& state) const {
    if (!released_ || state.primary) return false;
    std::istringstream record(*released_);
    auto const read = [&record](std::uint64_t& kib) { return static_cast<bool>(record.ignore(16, ':') >> kib); };
    std::uint64_t different = 0, written = 0, size = 0;
    if (!read(different) || !read(written)) return false;
    std::uint64_t const grown = read(size) && state.size_kib > size ? state.size_kib - size : 0;
    if (grown > 0 && written > 0 && state.written_kib == written) return true;
    return (state.written_kib == written || state.written_kib == 0) &&
           (state.behind_kib == different || state.behind_kib == different + grown);
}

}  // namespace clusterd::mirrors
