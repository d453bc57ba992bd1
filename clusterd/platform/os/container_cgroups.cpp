#include "clusterd/platform/os/container_cgroups.hpp"

#include "clusterd/platform/os/container_ids.hpp"
#include "clusterd/platform/os/mount_table.hpp"

#include <algorithm>
#include <filesystem>

namespace clusterd::os {
namespace {

void add_container_cgroups(std::filesystem::path const& parent, int depth, std::map<std::string, std::string>& found) {
    std::error_code error;
    for (std::filesystem::directory_iterator each(parent, error), end; !error && each != end; each.increment(error)) {
        std::error_code gone;
        if (!each->is_directory(gone)) continue;
        std::string const name = each->path().filename();
        if (char const* const id = container_id_in(name.c_str()))
            found[std::string(id, container_id_length)] = each->path();
        else if (depth < deepest_container_cgroup && each->hard_link_count(gone) > 2)
            add_container_cgroups(each->path(), depth + 1, found);
    }
}

}  // namespace

std::map<std::string, std::string> container_cgroups() {
    std::map<std::string, std::string> found;
    auto const mounts = read_mount_table();
    if (!mounts) return found;
    if (auto const mount = std::ranges::find(*mounts, "cgroup2", &MountEntry::type); mount != mounts->end())
        add_container_cgroups(mount->mount_point, 1, found);
    return found;
}

}  // namespace clusterd::os
