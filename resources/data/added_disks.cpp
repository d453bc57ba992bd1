#include "resources/data/added_disks.hpp"

#include "clusterd/platform/os/directory_entries.hpp"
#include "clusterd/platform/os/mount_table.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "config/resource_types/data_layout.hpp"
#include "resources/data/data_home.hpp"
#include "resources/data/own_disk.hpp"
#include "resources/storage/fstab.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>

namespace clusterd {
namespace {

constexpr char set_aside_folder[] = ".clusterd-replaced";

bool has_local_type(std::string const& type) {
    return type.starts_with("ext") || type == "xfs" || type == "btrfs" || type == "zfs" || type == "f2fs";
}

// The private mounts of containers and of the data's own programs are directories of other filesystems, and no whole disks.
bool is_whole_disk(os::MountEntry const& mount, std::string const& path) {
    bool const is_home = mount.root.find(fmt::format("/{}/{}", data_home_name(path), data_files_folder)) != std::string::npos;
    return has_local_type(mount.type) && !is_home &&
           (mount.root == "/" || mount.filesystem_options.ends_with(",subvol=" + mount.root));
}

// The disk may be hidden by the cluster's mount, or lie in a directory that is.
bool is_seen_at(os::MountEntry const& mount, std::vector<os::MountEntry> const& later) {
    return std::ranges::none_of(later,
                                [&mount](os::MountEntry const& each) { return lies_within(mount.mount_point, each.mount_point); });
}

void move_added_mount(std::string const& device, std::string const& from, std::string const& to) {
    require_call(
        ::mount(os::path_of_descriptor(open_real_directory(from).get()).c_str(), to.c_str(), nullptr, MS_BIND, nullptr) == 0,
        "mount " + device + " on", to);
    require_call(::umount2(from.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) == 0, "unmount", from);
}

// The disk must be parked already, because its mount also hides the directory in the home.
std::string copy_into_home(procedures::AdoptDisk const& action, std::string const& parking, DataHome const& home,
                           std::string const& stamp) {
    std::filesystem::path const below = std::filesystem::path(action.point).lexically_relative(action.place.path);
    UniqueFd const source = open_real_directory(parking), mapped = home.mapped_files();
    std::filesystem::path const target = (std::filesystem::canonical(home.files()) / below).lexically_normal();
    std::filesystem::path const place = target.has_filename() ? target : target.parent_path();
    if (mapped)
        throw std::runtime_error("the nodes have different IDs for this data. First move the group to the node that adopted it");
    UniqueFd const parent = open_real_directory(place.parent_path()), directory = open_real_directory(place);
    require_call(::mkdirat(directory.get(), set_aside_folder, 0700) == 0 || errno == EEXIST, "create", place / set_aside_folder);
    update_local_copy({.source = source.get(),
                       .shown = action.point,
                       .parent = parent.get(),
                       .name = place.filename(),
                       .keeping = set_aside_folder});
    ::unlinkat(parent.get(), (place.filename().string() + ".known").c_str(), 0);
    ::unlinkat(directory.get(), "lost+found", AT_REMOVEDIR);
    if (::unlinkat(directory.get(), set_aside_folder, AT_REMOVEDIR) == 0) return {};
    std::string aside = fmt::format("{}/before-disk-{}", action.place.home, stamp);
    require_call(::renameat(directory.get(), set_aside_folder, AT_FDCWD, aside.c_str()) == 0 && ::syncfs(directory.get()) == 0,
                 "create", aside);
    return aside;
}

}  // namespace

std::vector<procedures::AddedDisk> disks_added_to(std::string const& path) {
    auto const mounts = os::read_mount_table();
    if (!mounts) throw std::runtime_error(mounts.error());
    std::map<std::string, procedures::AddedDisk> disks;
    for (FstabEntry const& entry : read_fstab())
        if (entry.at_boot && lies_within(entry.point, path) && entry.device.starts_with('/') && !entry.device.starts_with("//") &&
            entry.options.find("bind") == std::string::npos)
            disks[entry.point] = {entry.point, entry.device, false};
    for (auto mount = mounts->begin(); mount != mounts->end(); ++mount)
        if (lies_within(mount->mount_point, path) && is_whole_disk(*mount, path) && is_seen_at(*mount, {mount + 1, mounts->end()}))
            disks[mount->mount_point] = {mount->mount_point, mount->source, true};
    // The adoption parks a disk that was there before it.
    if (OwnDisk const own(path); own.may_yield() && !own.is_parked()) disks.erase(path);
    std::vector<procedures::AddedDisk> found;
    found.reserve(disks.size());
    for (auto& entry : disks) found.push_back(std::move(entry.second));
    return found;
}

procedures::AdoptDisk::Reply adopt_added_disk(procedures::AdoptDisk const& action) {
    DataHome home(action.place);
    home.lock();
    auto const disks = disks_added_to(action.place.path);
    auto const disk = std::ranges::find(disks, action.point, &procedures::AddedDisk::point);
    if (disk == disks.end()) return {};
    std::string const stamp = fmt::format("{:%Y%m%d-%H%M%S}", fmt::localtime(std::time(nullptr)));
    procedures::AdoptDisk::Reply reply{
        .parking = fmt::format("{}/added-disks/{}-{}", data_directory, data_home_name(action.point), stamp)};
    UniqueFd const parking = open_real_directory(reply.parking, true);
    if (disk->is_seen) move_added_mount(disk->device, action.point, reply.parking);
    try {
        if (action.copies && disk->is_seen) reply.replaced = copy_into_home(action, reply.parking, home, stamp);
        change_fstab_point(action.point, reply.parking);
    } catch (...) {
        if (disk->is_seen) move_added_mount(disk->device, reply.parking, action.point);
        throw;
    }
    if (disk->is_seen) return reply;
    if (auto const mounted = os::output_of({"mount", "--target", reply.parking}, {.searches_path = false}); !mounted)
        throw std::runtime_error(fmt::format("{}. /etc/fstab now has the disk at {}", mounted.error(), reply.parking));
    return reply;
}

}  // namespace clusterd
