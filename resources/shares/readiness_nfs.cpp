// Whether this node's NFS server could serve an export as the owner's does.
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/shares.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/common/readiness_parts.hpp"
#include "resources/common/server_settings.hpp"
#include "resources/shares/ganesha_bus.hpp"

#include <fmt/format.h>

#include <glob.h>
#include <algorithm>
#include <filesystem>

namespace clusterd {
namespace {

constexpr Duration ganesha_inspection_timeout = std::chrono::seconds(5);
constexpr std::size_t most_ganesha_files = 50;

std::string ganesha_server_scope(std::string const& configuration) {
    std::vector<std::filesystem::path> files{configuration};
    for (std::size_t i = 0; i < files.size() && i < most_ganesha_files; ++i) {
        GaneshaSettings const settings = read_ganesha_settings(read_inspected_file(files[i]).value_or(""));
        if (!settings.server_scope.empty()) return settings.server_scope;
        for (std::string const& file : settings.included_files) files.push_back(files[i].parent_path() / file);
    }
    return {};
}

// False only if nfs-ganesha's directory of backends is found, and the VFS backend is not in it.
bool ganesha_may_have_vfs() {
    auto const matches = [](std::string const& pattern) {
        glob_t paths{};
        bool const any = glob(pattern.c_str(), GLOB_BRACE, nullptr, &paths) == 0;
        globfree(&paths);
        return any;
    };
    std::string const directories = "/usr/{lib,lib64,lib/*-linux-*,local/lib,local/lib64}/ganesha";
    return !matches(directories) || matches(directories + "/libfsalvfs.so*");
}

void check_running_ganesha(ResourceSpec const& resource, InspectionRequest const& request, Inspection& found) {
    auto const bus = GaneshaBus::connect(boot_now() + ganesha_inspection_timeout);
    if (!bus) return found.lacks.push_back({.message = bus.error(), .next = "systemctl status dbus"});
    if (auto const runs = (*bus)->runs(); !runs || !*runs) {
        if (!request.provided)
            found.lacks.push_back(
                {.message = "nfs-ganesha is not running", .next = "systemctl enable --now nfs-ganesha", .definite = true});
        return;
    }
    auto const exports = (*bus)->exports();
    if (!exports) return found.lacks.push_back({.message = exports.error(), .next = "see journalctl -u nfs-ganesha"});
    int const id = export_id(resource.attributes, resource.name);
    if (std::none_of(exports->begin(), exports->end(), [id](GaneshaExport const& e) { return e.id == id; })) return;
    if (auto const path = (*bus)->path_of(id); path && *path != Attributes(resource.attributes).text("path"))
        found.lacks.push_back(
            {.message = fmt::format("nfs-ganesha already has a different export with ID {} on this node ({})", id, *path),
             .next = "remove that export from ganesha.conf, or change the attribute 'export-id'"});
}

}  // namespace

void inspect_ganesha(ResourceSpec const& resource, InspectionRequest const& request, Inspection& found) {
    if (find_program("ganesha.nfsd").empty())
        return found.lacks.push_back({.message = "nfs-ganesha isn't installed",
                                      .next = "install the packages nfs-ganesha and nfs-ganesha-vfs",
                                      .definite = true});
    std::string const configuration = path_for_tests_or("CLUSTERD_GANESHA_CONF", "/etc/ganesha/ganesha.conf");
    std::string const scope = ganesha_server_scope(configuration);
    if (!scope.empty() || request.runs_here) found.settings.push_back({Setting::server, "nfs-ganesha's Server_Scope", scope});
    if (request.runs_here) return;
    if (!ganesha_may_have_vfs())
        found.lacks.push_back({.message = "nfs-ganesha's VFS backend isn't installed",
                               .next = "install the package nfs-ganesha-vfs",
                               .definite = true});
    check_running_ganesha(resource, request, found);
    if (!scope.empty()) return;
    // Without a grace period no lock is reclaimed anyway.
    auto& list = Attributes(resource.attributes).yes("grace") ? found.lacks : found.remarks;
    list.push_back(
        {.message =
             "nfs-ganesha has no Server_Scope, so NFSv4.1 clients treat the two nodes as different servers and do not reclaim "
             "their locks after a move",
         .next = "clusterctl protect nfs-ganesha"});
}

void inspect_kernel_nfs(ResourceSpec const& /*resource*/, InspectionRequest const& request, Inspection& found) {
    if (request.runs_here) return;
    if (find_program("exportfs").empty())
        return found.lacks.push_back({.message = "exportfs isn't installed",
                                      .next = fmt::format("install the package {}", machine::system_names().nfs_server_package),
                                      .definite = true});
    std::string const threads = read_inspected_file(path_for_tests_or("CLUSTERD_NFSD", "/proc/fs/nfsd") + "/threads").value_or("");
    if (std::strtol(threads.c_str(), nullptr, 10) == 0 && !request.provided)
        found.lacks.push_back(
            {.message = "the kernel's NFS server is not running", .next = "systemctl enable --now nfs-server", .definite = true});
}

}  // namespace clusterd
