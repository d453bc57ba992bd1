#include "clusterd/platform/os/container_lock.hpp"

#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/own_service.hpp"
#include "clusterd/platform/os/systemd_manager.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <utility>

namespace clusterd::os {
namespace {

std::string run_dir_of_this_daemon() {
    char const* const given = std::getenv("CLUSTERD_RUN_DIR");
    return given != nullptr ? given : "/run/clusterd";
}

std::string path_in_unit_file(std::filesystem::path const& path) {
    std::string text;
    for (char const each : path.string()) text.append(each == '%' ? 2 : 1, each);
    return text;
}

}  // namespace

ContainerLock::ContainerLock(std::string resource, std::string const& container)
    : resource_(std::move(resource)),
      title_(unit_files::drop_in_title(resource_, container.empty() ? "container" : "container " + container)),
      run_dir_(run_dir_of_this_daemon()),
      launch_marker_(unit_files::marker_root(run_dir_).parent_path() / "launches" / resource_) {}

// The worker recognizes its drop-ins by the title and by the text of the condition. runc goes on without a scope if a failed one
// still has the name, so systemd must not keep such a scope.
std::string ContainerLock::drop_in_text() const {
    return fmt::format(
        "{0}# The container can start only through the cluster, or on its owner during maintenance.\n"
        "# A service has {1}{2} instead.\n"
        "# clusterd removes this file when the resource is removed from the configuration.\n"
        "[Unit]\nDescription=Container of the resource {2}, which only clusterd may start\nCollectMode=inactive-or-failed\n"
        "AssertPathExists=|{3}\nAssertPathExists=|{4}\n",
        title_, unit_files::condition_prefix(run_dir_), resource_, path_in_unit_file(launch_marker_),
        path_in_unit_file(unit_files::marker_root(run_dir_) / resource_ / unit_files::maintenance_marker));
}

void ContainerLock::remove_drop_ins_except(std::string const& scope) const {
    for (auto const& root : unit_files::unit_directories())
        for (auto const& directory : unit_files::entries_of_directory(root))
            if (directory.string().ends_with(".scope.d") && directory.stem() != scope)
                unit_files::remove_drop_in(directory / unit_files::drop_in_name(resource_));
}

Result<Done> ContainerLock::install(std::string const& engine, std::string const& id, Instant deadline) const {
    if (!os::is_system_service()) return Done{};
    std::string const scope = fmt::format("{}-{}.scope", engine == "podman" ? "libpod" : "docker", id);
    std::string const text = drop_in_text();
    Result<Done> written = Done{};
    for (auto const& root : unit_files::unit_directories()) {
        auto const path = root / (scope + ".d") / unit_files::drop_in_name(resource_);
        if (unit_files::read_text(path) == text) return Done{};
        std::error_code error;
        std::filesystem::create_directories(path.parent_path(), error);
        written = replace_file(path, text, {.mode = 0644, .temporary_suffix = ".new"});
        if (written) break;
    }
    if (!written) return Error{written.error() + ". Without this drop-in, the container could start on the standby node"};
    remove_drop_ins_except(scope);
    auto const systemd = SystemdManager::connect(deadline);
    return systemd ? (*systemd)->reload() : systemd.failure();
}

void ContainerLock::open() const {
    if (os::is_system_service()) unit_files::create_marker(launch_marker_);
}

void ContainerLock::close() const {
    if (os::is_system_service()) ::unlink(launch_marker_.c_str());
}

bool ContainerLock::is_in_maintenance() const {
    return ::access((unit_files::marker_root(run_dir_) / resource_ / unit_files::maintenance_marker).c_str(), F_OK) == 0;
}

}  // namespace clusterd::os
