// Disabling a service deletes its aliases, although administrators, scripts and sockets use them, as they do bind9.service.
#pragma once

#include "clusterd/platform/os/unit_files.hpp"

namespace clusterd::unit_files {

// A link in /usr/local/lib names the unit without making it enabled.
inline void repeat_unit_link(std::filesystem::path const& link, std::filesystem::path const& target) {
    std::filesystem::path const folder = "/usr/local/lib/systemd/system";
    std::error_code error;
    std::filesystem::create_directories(folder, error);
    std::filesystem::create_symlink(target, folder / link.filename(), error);
}

// Repeats the link to a unit file that lies among the application's own files.
inline void keep_link_to_unit_file(std::string const& unit) {
    std::error_code error;
    std::filesystem::path const link = "/etc/systemd/system/" + unit, target = std::filesystem::read_symlink(link, error);
    if (link.extension() == ".service" && target.is_absolute() && target.filename() == unit &&
        target.parent_path().filename() != "system")
        repeat_unit_link(link, target);
}

// Repeats that link, and the unit's aliases.
inline void keep_aliases(std::string const& unit) {
    keep_link_to_unit_file(unit);
    for (std::filesystem::path const& link : entries_of_directory("/etc/systemd/system")) {
        std::error_code error;
        std::filesystem::path const target = std::filesystem::read_symlink(link, error);
        if (link.extension() == ".service" && link.filename() != unit && target.filename() == unit) repeat_unit_link(link, target);
    }
}

}  // namespace clusterd::unit_files
