// Checks that the next boot would get as far as clusterd.
#include "clusterd/features/standby/job/starts/start_jobs.hpp"
#include "clusterd/platform/machine/drbd_module.hpp"
#include "clusterd/platform/machine/system.hpp"

#include <fmt/format.h>

#include <mntent.h>
#include <unistd.h>
#include <cstdio>
#include <filesystem>

namespace clusterd {
namespace {

// Empty if the source is no local device, or if udev would spell its name differently.
std::string device_of_fstab_source(std::string source) {
    std::erase(source, '"');
    if (source.starts_with("/dev/")) return source;
    if (source.find_first_of("/ ") != std::string::npos) return {};
    if (source.starts_with("UUID=")) return "/dev/disk/by-uuid/" + source.substr(5);
    return source.starts_with("LABEL=") ? "/dev/disk/by-label/" + source.substr(6) : "";
}

bool boot_depends_on(mntent const& entry) {
    for (char const* const option : {"nofail", "noauto", "_netdev", "x-systemd.automount"})
        if (::hasmntopt(&entry, option) != nullptr) return false;
    return entry.mnt_dir[0] == '/' && entry.mnt_dir[1] != '\0';
}

// A table that is older than this start of clusterd is taken to have worked.
void check_fstab_devices(SelfCheckRequest const& request, SelfCheckResult& result) {
    namespace fs = std::filesystem;
    std::error_code error;
    if (fs::last_write_time("/etc/fstab", error) <= fs::last_write_time(request.run_dir + "/guard.pid", error)) return;
    FILE* const table = ::setmntent("/etc/fstab", "re");
    if (table == nullptr) return;
    while (mntent const* const entry = ::getmntent(table)) {
        std::string const device = device_of_fstab_source(entry->mnt_fsname);
        if (device.empty() || !boot_depends_on(*entry) || ::access(device.c_str(), F_OK) == 0) continue;
        result.needs.push_back(
            {.message = fmt::format("/etc/fstab requires the missing device {} for {}, which would stop the boot",
                                    entry->mnt_fsname, entry->mnt_dir),
             .next = "Correct that line, or give it the option nofail."});
    }
    ::endmntent(table);
}

}  // namespace

void check_next_boot(SelfCheckRequest const& request, SelfCheckResult& result) {
    check_fstab_devices(request, result);
    watch_for_self_check("/boot", result);
    if (machine::has_drbd_devices())
        for (std::string const& modules : machine::paths_matching("/lib/modules/*")) watch_for_self_check(modules, result);
    if (std::string const obstacle = machine::module_obstacle_to_reboot(); !obstacle.empty()) {
        std::size_t const end = obstacle.find(". ");
        result.needs.push_back({.message = obstacle.substr(0, end), .next = obstacle.substr(end + 2) + "."});
    }
    std::error_code error;
    std::string const target = std::filesystem::read_symlink("/etc/systemd/system/default.target", error).filename();
    if (target == "rescue.target" || target == "emergency.target")
        result.needs.push_back({.message = "the machine would boot into " + target,
                                .next = "Run on " + request.node + ": systemctl set-default multi-user.target"});
}

}  // namespace clusterd
