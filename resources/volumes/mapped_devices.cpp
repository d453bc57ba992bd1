// See mapped_devices.hpp.
#include "resources/volumes/mapped_devices.hpp"

#include "clusterd/platform/os/mount_table.hpp"
#include "resources/storage/fstab.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <utility>

namespace clusterd {
namespace {

std::string block_node_numbered(dev_t number) {
    std::error_code error;
    return std::filesystem::read_symlink(fmt::format("/sys/dev/block/{}:{}", major(number), minor(number)), error).filename();
}

// Each pair has the use and the kernel's name of the device.
std::vector<std::pair<std::string, std::string>> system_devices() {
    std::vector<std::pair<std::string, std::string>> devices;
    if (auto const mounts = os::read_mount_table()) {
        for (os::MountEntry const& mount : *mounts) {
            if (!is_system_directory(mount.mount_point)) continue;
            devices.emplace_back(mount.mount_point, block_node_numbered(mount.device));
            if (mount.type == "btrfs") devices.emplace_back(mount.mount_point, block_node_of(mount.source));
        }
    }
    std::ifstream swaps("/proc/swaps");
    for (std::string line; std::getline(swaps, line);)
        if (line.starts_with("/dev/")) devices.emplace_back("swap", block_node_of(line.substr(0, line.find_first_of(" \t"))));
    return devices;
}

}  // namespace

std::vector<MappedDevice> mapped_devices(guard::ObjectKind kind, std::string const& name) {
    std::vector<MappedDevice> devices;
    guard::for_each_mapped_device(kind, name.c_str(),
                                  [&devices](char const* node, char const* device) { devices.push_back({node, device}); });
    return devices;
}

std::string block_node_of(std::string const& path) {
    struct stat status{};
    return stat(path.c_str(), &status) == 0 && S_ISBLK(status.st_mode) ? block_node_numbered(status.st_rdev) : std::string();
}

bool is_stacked_on(std::string const& upper, std::string const& lower) {
    if (upper.empty() || lower.empty()) return false;
    for (std::vector<std::string> pending{upper}; !pending.empty();) {
        std::string const node = std::move(pending.back());
        pending.pop_back();
        if (node == lower) return true;
        std::error_code error;
        std::filesystem::directory_iterator below("/sys/class/block/" + node + "/slaves", error);
        for (; !error && below != std::filesystem::directory_iterator(); below.increment(error))
            pending.push_back(below->path().filename());
    }
    return false;
}

std::optional<std::string> system_use_of(std::vector<MappedDevice> const& devices) {
    if (devices.empty()) return std::nullopt;
    for (auto const& used : system_devices())
        if (std::ranges::any_of(devices, [&used](MappedDevice const& device) { return is_stacked_on(used.second, device.node); }))
            return used.first;
    return std::nullopt;
}

}  // namespace clusterd
