// The files that keep a managed systemd unit from starting on a node that does not own it.
//
// A persistent drop-in gives the unit the condition that its resource's marker directory, under the run directory, is not empty.
// The directory is empty after a boot. The service driver (unit_condition.hpp) writes the drop-in, and keeps the marker `started`
// from the resource's start to its stop. The worker (clusterd/programs/worker/standby/managed_units.hpp) keeps the marker
// `maintenance` while an administrator may start the unit by hand, and removes the drop-ins of resources that are not configured.
//
// Header-only, because the worker does not link the drivers.
#pragma once

#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

namespace clusterd::unit_files {

inline constexpr char const* started_marker = "started";
inline constexpr char const* maintenance_marker = "maintenance";
inline constexpr char const* drop_in_prefix = "zzz-clusterd-owner-";
inline constexpr char const* removal_drop_in = "zzz-clusterd-removed.conf";  // It takes their place when the package is removed.
// After a database's name, this names the markers that let its packaged unit stand for the server.
inline constexpr char const* server_unit_suffix = "@unit";
inline constexpr char const* shutdown_target =
    "clusterd-resources.target";  // see clusterd/programs/worker/standby/unit_drop_ins.hpp

// systemd's directories for units: the persistent one, and the one that is used if that is read-only. Tests bring their own.
inline std::array<std::filesystem::path, 2> unit_directories() {
    if (char const* const given = std::getenv("CLUSTERD_SYSTEMD_UNITS")) return {given, given};
    return {"/etc/systemd/system", "/run/systemd/system"};
}

inline std::filesystem::path marker_root(std::string const& run_dir) {
    return (std::filesystem::absolute(run_dir) / "units").lexically_normal();
}

// The worker keeps a file for each resource that a hold keeps stopped on this node.
inline std::filesystem::path holds_directory(std::string const& run_dir) {
    return marker_root(run_dir) / "@holds";
}

inline std::string drop_in_name(std::string const& resource) {
    return drop_in_prefix + resource + ".conf";
}

// The condition up to the resource's name. It tells the drop-ins of this daemon from those of one with another run directory.
inline std::string condition_prefix(std::string const& run_dir) {
    std::string line = "ConditionDirectoryNotEmpty=";
    for (char const c : marker_root(run_dir).string()) line.append(c == '%' ? 2 : 1, c);
    return line + "/";
}

// The line that says what a drop-in is for. `unit` is the name in the configuration, which may be an alias.
inline std::string drop_in_title(std::string const& resource, std::string const& unit) {
    return "# Written by clusterd for resource " + resource + " (" + unit + ").\n";
}

// Empty if the file cannot be read.
inline std::string read_text(std::filesystem::path const& path) {
    std::ifstream const file(path);
    std::ostringstream text;
    text << file.rdbuf();
    return text.str();
}

// A reader sees the old text or the new one, never a part.
inline bool replace_text(std::filesystem::path const& path, std::string const& text) {
    std::error_code error;
    std::filesystem::create_directories(path.parent_path(), error);
    std::string const draft = path.string() + ".new";
    if (!(std::ofstream(draft) << text << std::flush)) return false;
    std::filesystem::rename(draft, path, error);
    return !error;
}

// Empty if the directory cannot be read.
inline std::vector<std::filesystem::path> entries_of_directory(std::filesystem::path const& directory) {
    std::vector<std::filesystem::path> entries;
    std::error_code error;
    for (std::filesystem::directory_iterator it(directory, error), end; !error && it != end; it.increment(error))
        entries.push_back(it->path());
    return entries;
}

inline bool create_marker(std::filesystem::path const& marker) {
    std::error_code error;
    std::filesystem::create_directories(marker.parent_path(), error);
    return std::ofstream(marker).good();
}

// Also removes the file's directory if that is empty afterwards. True if there was such a file.
inline bool remove_drop_in(std::filesystem::path const& file) {
    std::error_code error;
    if (!std::filesystem::remove(file, error)) return false;
    std::filesystem::remove(file.parent_path(), error);
    return true;
}

}  // namespace clusterd::unit_files
