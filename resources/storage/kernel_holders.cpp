#include "resources/storage/kernel_holders.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/mount_table.hpp"
#include "clusterd/platform/os/mount_view.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "config/file_sets.hpp"
#include "config/text/words.hpp"

#include <fmt/format.h>

namespace clusterd {
namespace {

std::string sysfs_line(std::filesystem::path const& path) {
    return std::string(trim(unit_files::read_text(path), "\n"));
}

// An automatic device goes away with its last user. The stop unmounts what is mounted below the filesystem.
std::optional<KernelHolder> loop_holder(std::filesystem::path const& entry, std::string const& file, std::string const& point) {
    std::string const device = "/dev/" + entry.filename().string();
    KernelHolder holder{file, fmt::format("the loop device {}, which holds {}", device, file), "losetup --detach " + device};
    bool const is_automatic = sysfs_line(entry / "loop/autoclear") == "1";
    holder.ends_with_user = is_automatic;
    bool is_below = false;
    auto const mounts = os::read_mount_table();
    if (!mounts) return holder;
    for (os::MountEntry const& mount : *mounts) {
        if (mount.source != device && !mount.source.starts_with(device + "p")) continue;
        is_below = lies_within(mount.mount_point, point);
        if (is_below) continue;
        holder.command = join_words({"umount", mount.mount_point}) + (is_automatic ? "" : " && " + holder.command);
        holder.description += " for " + mount.mount_point;
        holder.ends_with_user = false;
        break;
    }
    return is_below && is_automatic ? std::nullopt : std::optional(holder);
}

}  // namespace

std::vector<KernelHolder> kernel_holders_of(std::string const& point) {
    std::vector<KernelHolder> holders;
    for (std::filesystem::path const& entry : unit_files::entries_of_directory("/sys/block"))
        if (std::string const file = sysfs_line(entry / "loop/backing_file"); !file.empty() && lies_within(file, point))
            if (auto holder = loop_holder(entry, file, point)) holders.push_back(std::move(*holder));
    std::string const swaps = unit_files::read_text("/proc/swaps");
    for (std::string_view const line : split_lines(swaps)) {
        std::string escaped(line.substr(0, line.find_first_of(" \t")));
        std::string const file = guard::unescape_mount_path(escaped.data());
        if (file.starts_with('/') && lies_within(file, point))
            holders.push_back({file, "the swap file " + file, join_words({"swapoff", file})});
    }
    return holders;
}

}  // namespace clusterd
