#include "resources/storage/freeze_order.hpp"

#include "config/resource_types/data_layout.hpp"

#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <set>

namespace clusterd {

// Other mirrors do not count, or two of them would overtake each other for ever.
bool would_freeze_too_late(std::vector<os::MountEntry> const& mounts, dev_t volume) {
    std::set<dev_t> earlier;
    bool is_mounted = false, is_overtaken = false;
    for (os::MountEntry const& each : mounts) {
        is_mounted = is_mounted || each.device == volume;
        if (!is_mounted && major(each.device) != 0 && major(each.device) != major(volume)) earlier.insert(each.device);
        is_overtaken = is_mounted && each.device != volume && (is_overtaken || earlier.contains(each.device));
    }
    return is_overtaken;
}

void keep_freeze_order(std::string const& mount_point, dev_t volume) {
    if (!mount_point.starts_with(std::string(data_directory) + "/volumes/")) return;
    auto const mounts = os::read_mount_table();
    if (!mounts || !would_freeze_too_late(*mounts, volume)) return;
    std::string const folder = mount_point + "/lost+found";
    if (struct stat found{}; ::lstat(folder.c_str(), &found) != 0 || !S_ISDIR(found.st_mode) || found.st_dev != volume) return;
    ::umount2(folder.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW);
    ::mount(folder.c_str(), folder.c_str(), nullptr, MS_BIND, nullptr);
}

}  // namespace clusterd
