#include "resources/data/own_disk.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/directory_entries.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/mount_table.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "config/resource_types/data_layout.hpp"
#include "resources/data/local_copy.hpp"
#include "resources/storage/fstab.hpp"

#include <fmt/format.h>

#include <sys/mount.h>
#include <sys/stat.h>

namespace clusterd {
namespace {

constexpr std::size_t largest_fstab = 1U << 20U;

std::vector<os::MountEntry> mounts_on(std::string const& point) {
    auto mounts = os::read_mount_table();
    if (!mounts) throw std::runtime_error(mounts.error());
    std::erase_if(*mounts, [&point](os::MountEntry const& each) { return each.mount_point != point; });
    return std::move(*mounts);
}

// A bind mount's files stay in use at their other path, and an automount would return.
std::string local_disk_on(std::string const& point) {
    constexpr auto types = std::to_array<std::string_view>({"ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "f2fs"});
    std::vector<os::MountEntry> const mounts = mounts_on(point);
    if (mounts.size() != 1 || std::ranges::count(types, mounts[0].type) == 0) return {};
    os::MountEntry const& mount = mounts[0];
    bool const is_home = mount.root.ends_with(fmt::format("/{}/{}", data_home_name(point), data_files_folder));
    bool const is_subvolume = mount.filesystem_options.ends_with(",subvol=" + mount.root) && !is_home;
    return mount.root == "/" || is_subvolume ? mount.source : "";
}

// Linux cannot move a mount whose parent is shared.
void move_disk(std::string const& from, std::string const& to) {
    std::string const disk = local_disk_on(from);
    if (!mounts_on(to).empty() && local_disk_on(to) != disk)
        throw std::runtime_error(
            fmt::format("{} cannot move from {} to {}, where another filesystem is mounted. Unmount one of them", disk, from, to));
    UniqueFd const source = open_real_directory(from), target = open_real_directory(to, true);
    change_fstab_point(from, to);
    if (mounts_on(to).empty())
        require_call(::mount(os::path_of_descriptor(source.get()).c_str(), os::path_of_descriptor(target.get()).c_str(), nullptr,
                             MS_BIND, nullptr) == 0,
                     "mount " + disk + " on", to);
    require_call(::umount2(from.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) == 0, "unmount", from);
}

}  // namespace

void change_fstab_point(std::string const& from, std::string const& to) {
    if (std::ranges::count(read_fstab(), from, &FstabEntry::point) == 0) return;
    std::string const path = std::filesystem::canonical(fstab_path());
    auto const before = os::read_file(path, largest_fstab);
    if (!before) throw std::runtime_error(before.error());
    std::string word, after;
    for (char const letter : to) word += letter == ' ' ? std::string("\\040") : std::string(1, letter);
    for (std::string_view const each : split_lines(*before)) {
        std::string line(each);
        if (fstab_point_in(line) == from) {
            std::size_t const begin = line.find_first_not_of(" \t", line.find_first_of(" \t", line.find_first_not_of(" \t")));
            line.replace(begin, line.find_first_of(" \t", begin) - begin, word);
        }
        after += line + "\n";
    }
    auto const mode = static_cast<mode_t>(std::filesystem::status(path).permissions());
    if (auto const stored = os::replace_file(path, after, {.mode = mode}); !stored) throw std::runtime_error(stored.error());
    if (systemctl::is_available()) systemctl::run({"daemon-reload"});
}

OwnDisk::OwnDisk(std::string path) : path_(std::move(path)), folder_(data_disk_folder(path_)) {}

std::string OwnDisk::device() const {
    return local_disk_on(is_parked() ? parking() : path_);
}

bool OwnDisk::is_on_path() const {
    return !local_disk_on(path_).empty();
}

bool OwnDisk::is_parked() const {
    return may_yield() && !local_disk_on(parking()).empty();
}

bool OwnDisk::may_yield() const {
    std::error_code error;
    return std::filesystem::is_symlink(folder_ + "/path", error);
}

// Anything but /etc/fstab would go on mounting the disk on the path, and might then cover the newest data.
std::string OwnDisk::obstacle() const {
    bool const has_unit =
        systemctl::is_available() &&
        systemctl::run({"show", "--value", "--property=FragmentPath", "--", path_}).out.find("/systemd/system/") !=
            std::string::npos;
    if (!has_unit && std::ranges::count(read_fstab(), path_, &FstabEntry::point) > 0) return {};
    return fmt::format(
        "the disk {} is not mounted on {} by /etc/fstab, so clusterd cannot keep it from covering the data after a boot. "
        "Let only /etc/fstab mount it, with mountpoint=legacy for ZFS",
        device(), path_);
}

void OwnDisk::allow_yielding() const {
    if (may_yield()) return;
    for (std::string const& folder : {std::string(data_directory), fmt::format("{}/disks", data_directory), folder_, parking()})
        require_call(::mkdir(folder.c_str(), 0700) == 0 || errno == EEXIST, "create", folder);
    std::filesystem::create_symlink(path_, folder_ + "/path");
    for (std::filesystem::path entry = folder_ + "/path"; entry.has_relative_path(); entry = entry.parent_path())
        if (auto const flushed = os::sync_directory_of(entry); !flushed) throw std::runtime_error(flushed.error());
}

void OwnDisk::forget() const {
    if (!may_yield()) return;
    for (char const* const name : {"/original.known", "/path"}) std::filesystem::remove(folder_ + name);
    if (auto const flushed = os::sync_directory_of(parking()); !flushed) throw std::runtime_error(flushed.error());
    if (::rmdir(parking().c_str()) == 0) ::rmdir(folder_.c_str());
}

// A disk that is missing now must not cover the data after a later boot.
void OwnDisk::park() const {
    if (!may_yield()) return;
    if (is_on_path()) move_disk(path_, parking());
    change_fstab_point(path_, parking());
}

void OwnDisk::bring_back() const {
    if (is_parked()) move_disk(parking(), path_);
    if (may_yield() && is_on_path()) change_fstab_point(parking(), path_);
}

}  // namespace clusterd
