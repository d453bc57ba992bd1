// The readiness checks of <disk>, <filesystem> and <mirror>.
#include "clusterd/platform/machine/drbd_module.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "config/resource_types/storage_rules.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/common/readiness_check.hpp"
#include "resources/common/readiness_parts.hpp"
#include "resources/storage/disk_identity.hpp"
#include "resources/storage/last_good_settings.hpp"
#include "resources/storage/mirror_words.hpp"
#include "resources/storage/missing_device.hpp"
#include "resources/storage/rescan.hpp"
#include "resources/storage/reservation_device.hpp"
#include "resources/volumes/plain_mount.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <cstring>
#include <filesystem>

namespace clusterd {
namespace {

// A regular file may stand in for a reserved disk, as in block_reader.hpp.
void check_open_device(int descriptor, std::string const& path, ReadinessCheck& check) {
    struct stat status{};
    bool const may_be_file = check.attribute("protection") == "reservation";
    if (fstat(descriptor, &status) != 0 || !(S_ISBLK(status.st_mode) || (may_be_file && S_ISREG(status.st_mode))))
        return check.fail(path + " isn't a block device", "use the disk's name in /dev/disk/by-id");
    std::string head(identity_bytes, '\0');
    posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED);  // The page cache does not notice the other node's writes.
    if (pread(descriptor, head.data(), head.size(), 0) < 0)
        return check.fail(fmt::format("{} can't be read: {}", path, std::strerror(errno)),
                          "check the connection to the disk with dmesg and multipath -ll");
    char const* const wrong_disk = "the device is a different disk; correct the attribute 'device'";
    std::string const size = check.attribute("size");
    std::uint64_t bytes = 0;
    auto const has_other_size = [&] {
        return !size.empty() && ioctl(descriptor, BLKGETSIZE64, &bytes) == 0 && std::to_string(bytes) != size;
    };
    if (has_other_size()) rescan_disk_until(path, boot_now() + std::chrono::seconds(5));
    if (has_other_size()) check.fail(fmt::format("{} has {} bytes, not {}", path, bytes, size), wrong_disk);
    std::string const expected = check.attribute("uuid");
    std::string const actual = identify_disk(head).uuid;
    if (expected.empty() || actual == expected) return;
    check.fail(actual.empty() ? fmt::format("{} has no recognizable UUID, but {} is expected", path, expected)
                              : fmt::format("{} has the UUID {}, not {}", path, actual, expected),
               wrong_disk);
}

void check_block_device(ReadinessCheck& check) {
    std::string const path = check.attribute("device");
    std::error_code ignored;
    if (std::filesystem::canonical(path, ignored).string().starts_with("/dev/drbd")) return;  // The mirror's check covers it.
    UniqueFd const device(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    int const error = errno;
    if (device) {
        check_open_device(device.get(), path, check);
    } else if (error == ENOENT && check.request.provided) {
        check.found.remarks.push_back({.message = path + " does not exist now; a dependency of this resource is expected to "
                                                         "provide the device",
                                       .next = "'clusterctl drill' tests whether the device appears"});
    } else if (!device_is_inactive(error)) {
        check.fail(fmt::format("{} can't be opened: {}", path, std::strerror(error)),
                   "check that the disk is connected to this node and has the same device name on this node");
    }
}

void check_mirror_is_synchronized(std::string const& name, ReadinessCheck& check) {
    MirrorState const state = read_mirror_state(run_for_inspection({"drbdsetup", "events2", "--now", "--statistics", name}).output);
    if (!state.there) {
        if (!check.request.provided)
            check.doubt(
                fmt::format("DRBD resource {} is not up on this node", name),
                "clusterctl mirror restore. If you configured DRBD by hand: systemctl enable --now drbd, or drbdadm up " + name);
        return;
    }
    if (state.connection == "Connected" && state.disk == "UpToDate") return;
    if (state.disk == "Diskless")
        return check.doubt(fmt::format("the mirror {} has no disk on this node", name),
                           "see dmesg. After replacing the disk: clusterctl mirror restore");
    check.doubt(fmt::format("the copy of {} on this node is {}, and the DRBD connection is {}", name, state.disk, state.connection),
                state.connection == "StandAlone"
                    ? "clusterd connects it again by itself. If that does not succeed, check the mirror's link, and see dmesg"
                    : "wait for the resync, or check DRBD's network connection; see drbdadm status " + name);
}

}  // namespace

void check_disk_readiness(ReadinessCheck& check) {
    check_block_device(check);
    std::string const path = check.attribute("device");
    if (check.attribute("protection") != "reservation" || access(path.c_str(), F_OK) != 0) return;
    auto const disk = ReservationDevice::open(path);
    if (!disk) return;  // check_block_device() has reported it.
    if (auto const state = disk->read(); !state)
        check.fail(state.error(), "if the disk does not support reservations, use protection=\"fence\" or \"permit\"");
}

void check_filesystem_readiness(ReadinessCheck& check) {
    if (check.request.runs_here) return inspect_filesystem(check.resource, check.request, check.found);
    std::string const type = check.attribute("type");
    if (type == "bind" || is_network_filesystem(type))
        check_mount_source(check);
    else
        check_block_device(check);
    inspect_filesystem(check.resource, check.request, check.found);
    if (type.starts_with("ext") && check.attribute("fsck") != "never") check.require_program("e2fsck", "e2fsprogs");
}

void check_mirror_readiness(ReadinessCheck& check) {
    if (find_program("drbdadm").empty()) return check.require_program("drbdadm", machine::drbd_tools_package());
    std::string const name = check.attribute("drbd");
    auto const settings = settings_of_mirror(name, [&name]() -> Result<std::string> {
        InspectionOutput const dump = run_for_inspection({"drbdadm", "-d", "dump", name});
        if (dump.exit_code == 0) return dump.output;
        return Error{dump.output.substr(0, std::min<std::size_t>(dump.output.find('\n'), 300))};
    });
    if (!settings) {
        return check.fail(fmt::format("DRBD cannot load resource {} here: {}", name, settings.error()),
                          "clusterctl mirror restore. If you configured DRBD by hand, "
                          "copy the DRBD resource's file in /etc/drbd.d from the other node. The option 'fencing' belongs "
                          "in the section 'disk' with DRBD 8.4, and in the section 'net' with DRBD 9");
    }
    for (Finding& problem : what_mirror_lacks(*settings)) check.found.lacks.push_back(std::move(problem));
    check_mirror_is_synchronized(name, check);
}

}  // namespace clusterd
