// The files that keep a managed systemd unit from starting on a node that does not own it.
//
// A persistent drop-in gives the unit the condition that its resource's marker directory, under the run directory, is not empty.
// The directory is empty after a boot. The service driver (unit_condition.hpp) writes the drop-in, and keeps the marker `started`
// from the resource's start to its stop. The worker (clusterd/shell/managed_units.hpp) keeps the marker `maintenance` while an
// administrator may start the unit by hand, and removes the drop-ins of resources that are not configured.
//
// Header-only, because the worker does not link the drivers.
#pragma once

#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

namespace clusterd::unit_files {

inline constexpr char const* started_marker = "started";
inline constexpr char const* maintenance_marker = "maintenance";
inline constexpr char const* drop_in_prefix = "zzz-clusterd-owner-";

// systemd's directories for units: the persistent one, and the one that is used if that is read-only. Tests bring their own.
inline std::array<std::filesystem::path, 2> unit_directories() {
    if (char const* const given = std::getenv("CLUSTERD_SYSTEMD_UNITS")) return {given, given};
    return {"/etc/systemd/system", "/run/systemd/system"};
}

inline std::filesystem::path marker_root(std::string const& run_dir) {
    return (std::filesystem::absolute(run_dir) / "units").lexically_normal();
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
