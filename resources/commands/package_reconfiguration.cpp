#include "resources/commands/package_reconfiguration.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <sys/stat.h>
#include <sstream>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration reconfiguration_look_pace = std::chrono::milliseconds(20);

// The kernel shortens the name. Any user can give a process that name, so only root's count.
bool is_dpkg_reconfigure(std::filesystem::path const& process) {
    struct stat status{};
    return unit_files::read_text(process / "comm") == "dpkg-reconfigur\n" && ::stat(process.c_str(), &status) == 0 &&
           status.st_uid == 0;
}

std::filesystem::path reconfiguration_of_unit(std::string const& unit) {
    std::string const stem = unit.substr(0, std::min(unit.find('@'), unit.rfind('.')));
    for (auto const& process : unit_files::entries_of_directory("/proc")) {
        if (!is_dpkg_reconfigure(process)) continue;
        std::istringstream arguments(unit_files::read_text(process / "cmdline"));
        for (std::string package; std::getline(arguments, package, '\0');)
            if (unit_files::read_text("/var/lib/dpkg/info/" + package + ".postinst").find(stem) != std::string::npos)
                return process;
    }
    return {};
}

}  // namespace

bool PackageReconfiguration::follow(SystemdManager& bus, std::string const& unit, bool is_held) {
    if (std::exchange(was_held_, is_held) != is_held) process_ = is_held ? reconfiguration_of_unit(unit) : "";
    if (process_.empty() || is_dpkg_reconfigure(process_)) return false;
    process_.clear();
    (void)bus.start(unit, "replace");
    return true;
}

Instant PackageReconfiguration::next_look() const {
    return process_.empty() ? forever : boot_now() + reconfiguration_look_pace;
}

}  // namespace clusterd
