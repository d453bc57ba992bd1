// Disabling a service deletes its aliases, although administrators, scripts and sockets use them, as they do bind9.service.
#pragma once

#include "clusterd/platform/os/unit_files.hpp"

namespace clusterd::unit_files {

// Repeats the unit's aliases in /usr/local/lib, where they do not make it enabled.
inline void keep_aliases(std::string const& unit) {
    std::filesystem::path const folder = "/usr/local/lib/systemd/system";
    for (std::filesystem::path const& link : entries_of_directory("/etc/systemd/system")) {
        std::error_code error;
        std::filesystem::path const target = std::filesystem::read_symlink(link, error);
        if (error || link.extension() != ".service" || link.filename() == unit || target.filename() != unit) continue;
        std::filesystem::create_directories(folder, error);
        std::filesystem::create_symlink(target, folder / link.filename(), error);
    }
}

}  // namespace clusterd::unit_files
