#include "clusterd/platform/machine/drbd_module.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>
#include <cstring>
#include <ctime>
#include <filesystem>

namespace clusterd::machine {
namespace {

// A kernel that was there at the last boot, and was not chosen, will hardly be chosen at the next.
std::string newest_kernel_since_boot() {
    struct sysinfo running{};
    ::sysinfo(&running);
    std::string newest;
    for (std::string const& path : paths_matching("/boot/vmlinu[xz]-[1-9]*")) {
        std::string const kernel = path.substr(path.find('-') + 1);
        struct stat file{};
        if (::stat(path.c_str(), &file) != 0 || file.st_ctime < std::time(nullptr) - running.uptime) continue;
        if (::strverscmp(kernel.c_str(), newest.c_str()) > 0) newest = kernel;
    }
    return newest;
}

}  // namespace

std::string advice_on_drbd_module(std::string_view os_release, std::string const& kernel) {
    std::set<std::string> systems;
    for (std::string_view const line : split_lines(os_release))
        if (line.starts_with("ID=") || line.starts_with("ID_LIKE="))
            for (std::string const& name : words_between(line, "= \"'")) systems.insert(name);
    if (systems.contains("ubuntu"))
        return fmt::format("Install the package linux-modules-extra-{}{}", kernel,
                           kernel.ends_with("-generic") ? ", and linux-image-extra-virtual for later kernels" : "");
    if (systems.contains("debian"))
        return fmt::format("Debian's own kernels have it, such as that of the package linux-image-{}",
                           kernel.ends_with("arm64") ? "arm64" : "amd64");
    if (systems.contains("rhel")) return "Install the package kmod-drbd9x for that kernel from ELRepo, or LINBIT's kmod-drbd";
    return "Install the package that has the module for that kernel";
}

std::string why_drbd_does_not_load(std::string const& failure) {
    if (std::filesystem::exists("/run/systemd/container")) return "a container cannot load the kernel module drbd";
    if (program_path("modprobe").empty()) return "the kernel module drbd cannot be loaded. Install the package kmod";
    if (failure.find("not found") == std::string::npos) return "the kernel module drbd cannot be loaded: " + failure;
    utsname names{};
    ::uname(&names);
    std::string const kernel = names.release;
    return fmt::format("the kernel {} lacks the module drbd. {}", kernel,
                       advice_on_drbd_module(text_of_file("/etc/os-release"), kernel));
}

std::string drbd_tools_package(std::string const& repositories) {
    return paths_matching(repositories + "/elrepo*.repo").empty() ? "drbd-utils" : "drbd9x-utils";
}

bool has_drbd_devices() {
    return !paths_matching("/sys/block/drbd*").empty();
}

std::string drbd_obstacle_to_reboot() {
    std::string const kernel = has_drbd_devices() ? newest_kernel_since_boot() : "";
    if (kernel.empty() || os::run_program({"modinfo", "-k", kernel, "-n", "drbd"}, os::system_query).code != 1) return {};
    return fmt::format("the new kernel {} lacks the module drbd, so no mirror would start after a reboot. {}", kernel,
                       advice_on_drbd_module(text_of_file("/etc/os-release"), kernel));
}

}  // namespace clusterd::machine
