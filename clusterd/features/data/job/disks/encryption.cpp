#include "clusterd/features/data/job/disks/encryption.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/os/mount_table.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/platform/os/value_or_throw.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <algorithm>
#include <array>
#include <filesystem>

namespace clusterd::disks {
namespace {

using procedures::FindEncryption;

constexpr int deepest_device_stack = 12;

// NOLINTBEGIN(misc-no-recursion): devices and files lie on each other, up to `deepest_device_stack`.
bool is_path_encrypted(std::filesystem::path path, int depth);

// `device` is its directory in /sys. A device that has several below it is encrypted only if all of them are.
bool is_device_encrypted(std::string const& device, int depth) {
    std::string const mapping = machine::text_of_file(device + "/dm/uuid");
    if (mapping.starts_with("CRYPT-") && !mapping.starts_with("CRYPT-VERITY") && !mapping.starts_with("CRYPT-INTEGRITY"))
        return true;
    if (depth > deepest_device_stack) return false;
    if (std::string const file = machine::text_of_file(device + "/loop/backing_file"); !file.empty())
        return is_path_encrypted(trim_end(file), depth + 1);
    if (std::filesystem::exists(device + "/partition")) return is_device_encrypted(device + "/..", depth + 1);
    auto const below = machine::paths_matching(device + "/slaves/*");
    return !below.empty() && std::ranges::all_of(below, [depth](auto const& each) { return is_device_encrypted(each, depth + 1); });
}

bool is_path_encrypted(std::filesystem::path path, int depth) {
    struct statx found{};
    while (::statx(AT_FDCWD, path.c_str(), AT_STATX_DONT_SYNC, STATX_TYPE, &found) != 0 && path.has_relative_path())
        path = path.parent_path();
    if (S_ISBLK(found.stx_mode))
        return is_device_encrypted(fmt::format("/sys/dev/block/{}:{}", found.stx_rdev_major, found.stx_rdev_minor), depth);
    if ((found.stx_attributes & STATX_ATTR_ENCRYPTED) != 0) return true;
    if (found.stx_dev_major != 0)
        return is_device_encrypted(fmt::format("/sys/dev/block/{}:{}", found.stx_dev_major, found.stx_dev_minor), depth);
    // Such a filesystem, as btrfs, names its device only in the table of mounts.
    constexpr std::array<std::string_view, 4> encrypting{"ecryptfs", "fuse.gocryptfs", "fuse.encfs", "fuse.cryfs"};
    std::string const real = std::filesystem::weakly_canonical(path).string() + "/";
    os::MountEntry top;
    for (os::MountEntry const& each : value_or_throw(os::read_mount_table()))
        if (real.starts_with(std::string(trim_end(each.mount_point, "/")) + "/") &&
            each.mount_point.size() >= top.mount_point.size())
            top = each;
    if (top.type == "zfs") {
        auto const cipher = os::run_program({"zfs", "get", "-H", "-o", "value", "encryption", top.source}, os::system_query).out;
        return cipher.starts_with("aes") || cipher.starts_with("on");
    }
    return std::ranges::contains(encrypting, top.type) ||
           (top.source.starts_with("/dev/") && depth <= deepest_device_stack && is_path_encrypted(top.source, depth + 1));
}
// NOLINTEND(misc-no-recursion)

char encryption_of(std::string const& place) {
    procedures::Texts paths{place};
    if (!place.starts_with('/')) {
        auto const listed = os::run_program({"vgs", "--noheadings", "--options", "pv_name", "--", place}, os::system_query);
        paths.clear();
        for (std::string_view const line : split_lines(listed.out)) paths.emplace_back(trim(line));
    }
    if (paths.empty() || (place.starts_with("/dev/") && !std::filesystem::exists(place))) return FindEncryption::absent;
    bool const is_encrypted = std::ranges::all_of(paths, [](std::string const& each) { return is_path_encrypted(each, 0); });
    return is_encrypted ? FindEncryption::encrypted : FindEncryption::plain;
}

}  // namespace

std::string find_encryption(FindEncryption const& action) {
    std::string answers;
    for (std::string const& place : action.places) answers += encryption_of(place);
    return answers;
}

}  // namespace clusterd::disks
