#include "clusterd/platform/machine/drbd_module.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "clusterd/wire/tunnel_names.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>
#include <unistd.h>
#include <array>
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

constexpr char const* mark_of_compatible_drbd = "(compat 8.4)";  // In /proc/drbd, and therefore in the module's file.

std::string version_of_drbd_tools() {
    return os::run_program({"drbdadm", "--version"}, os::system_query).out;
}

bool drbd_tools_attach_old_metadata() {
    std::string const printed = version_of_drbd_tools();
    std::size_t const line = printed.find("DRBDADM_VERSION=");
    return line != std::string::npos && ::strverscmp(printed.c_str() + line, "DRBDADM_VERSION=9.32") >= 0;
}

std::string field_of_drbd_module(std::string const& kernel, char const* field) {
    return std::string(trim(os::run_program({"modinfo", "-k", kernel, "-F", field, "drbd"}, os::system_query).out));
}

// If the file cannot be searched, the answer is no.
bool installed_drbd_reads(std::string const& kernel, DrbdFormat format) {
    if (field_of_drbd_module(kernel, "version").starts_with("8.")) return format == DrbdFormat::v08;
    if (format == DrbdFormat::v09) return true;
    std::string const file = field_of_drbd_module(kernel, "filename");
    char const* const search = file.ends_with(".ko") ? "grep" : file.ends_with(".zst") ? "zstdgrep" : "xzgrep";
    return os::run_program({search, "-qF", mark_of_compatible_drbd, file}, os::system_query).code == 0 &&
           drbd_tools_attach_old_metadata();
}

// A module can also be replaced without a new kernel. The disks are read only while such a change is pending.
std::string metadata_obstacle_to_reboot(std::string const& kernel) {
    std::string const checksum = field_of_drbd_module(kernel, "srcversion");
    if (checksum.empty() || checksum == trim(text_of_file("/sys/module/drbd/srcversion"))) return {};
    std::string const version = field_of_drbd_module(kernel, "version");
    std::vector<std::string> const disks = paths_matching("/dev/clusterd/*");
    if (disks.empty() && version.starts_with("9.") != runs_drbd_9())
        return fmt::format(
            "the next boot loads DRBD {}, whose tools cannot attach the present metadata of a hand-written resource. Reboot one "
            "node at a time, and convert its metadata as DRBD's guide describes",
            version);
    std::string names, commands;
    for (std::string const& disk : disks) {
        if (auto const format = drbd_format_on(disk); !format || installed_drbd_reads(kernel, *format)) continue;
        std::string const name = std::filesystem::path(disk).filename();
        commands += fmt::format("{}'clusterctl mirror convert {}'", names.empty() ? "" : " and ", name);
        names += (names.empty() ? "" : " and ") + name;
    }
    if (names.empty()) return {};
    return fmt::format(
        "the next boot loads DRBD {}, which cannot read the present metadata of the mirror {}. Reboot one node at a time, and "
        "then run {} on it",
        version, names, commands);
}

std::string running_kernel() {
    utsname names{};
    ::uname(&names);
    return names.release;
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
    std::string const kernel = running_kernel();
    return fmt::format("the kernel {} lacks the module drbd. {}", kernel,
                       advice_on_drbd_module(text_of_file("/etc/os-release"), kernel));
}

std::string drbd_tools_package(std::string const& repositories) {
    return paths_matching(repositories + "/elrepo*.repo").empty() ? "drbd-utils" : "drbd9x-utils";
}

bool has_drbd_devices() {
    return !paths_matching("/sys/block/drbd*").empty();
}

std::optional<DrbdFormat> drbd_format_on(std::string const& disk) {
    constexpr off_t block = 4096, place_of_magic = 60;
    UniqueFd const fd(::open(disk.c_str(), O_RDONLY | O_CLOEXEC));
    off_t const superblock = (::lseek(fd.get(), 0, SEEK_END) / block - 1) * block;
    ::posix_fadvise(fd.get(), 0, 0, POSIX_FADV_DONTNEED);  // DRBD and drbdmeta write past the cache.
    std::array<char, 4> bytes{};
    if (::pread(fd.get(), bytes.data(), bytes.size(), superblock + place_of_magic) < 0) return std::nullopt;
    std::string_view const magic(bytes.data(), bytes.size());
    if (magic == "\x83\x74\x02\x6b" || magic == "\x83\x74\x02\x6c") return DrbdFormat::v08;
    return magic == "\x83\x74\x02\x6d" ? std::optional(DrbdFormat::v09) : std::nullopt;
}

bool is_driven_as_drbd_9(std::string_view module, std::function<std::string()> const& version_of_tools) {
    if (module.starts_with("version: 9")) return true;
    return pop_line(module).contains(" core: ") && version_of_tools().contains("DRBD_KERNEL_VERSION=9");
}

bool runs_drbd_9() {
    return is_driven_as_drbd_9(text_of_file("/proc/drbd"), version_of_drbd_tools);
}

bool runs_drbd_8() {
    return !text_of_file("/proc/drbd").empty() && !runs_drbd_9();
}

bool loaded_drbd_reads(DrbdFormat format) {
    if (!runs_drbd_9()) return format == DrbdFormat::v08;
    return format == DrbdFormat::v09 ||
           (text_of_file("/proc/drbd").find(mark_of_compatible_drbd) != std::string::npos && drbd_tools_attach_old_metadata());
}

std::string module_obstacle_to_reboot() {
    std::string const kernel = newest_kernel_since_boot();
    auto const lacks = [&kernel](char const* module) {
        return !kernel.empty() && os::run_program({"modinfo", "-k", kernel, "-n", module}, os::system_query).code == 1;
    };
    if (text_of_file(fmt::format("/sys/class/net/{}/uevent", tunnel_interface)).contains("DEVTYPE=wireguard") && lacks("wireguard"))
        return fmt::format(
            "the new kernel {} lacks the module wireguard, so nothing would replicate after a reboot. Install the package that has "
            "the module for that kernel",
            kernel);
    if (!has_drbd_devices()) return {};
    if (!lacks("drbd")) return metadata_obstacle_to_reboot(kernel.empty() ? running_kernel() : kernel);
    return fmt::format("the new kernel {} lacks the module drbd, so no mirror would start after a reboot. {}", kernel,
                       advice_on_drbd_module(text_of_file("/etc/os-release"), kernel));
}

}  // namespace clusterd::machine
