// Reads /etc/fstab, and recognizes the mount points of the system. Header-only, because the worker does not link the drivers.
#pragma once

#include "config/file_sets.hpp"

#include <mntent.h>
#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

// A filesystem that is mounted here belongs to the machine, whatever the configuration says.
inline bool is_system_directory(std::string const& path) {
    constexpr std::array<std::string_view, 7> directories{"/", "/boot", "/etc", "/usr", "/var", "/var/lib", "/var/log"};
    return std::find(directories.begin(), directories.end(), plain_path(path)) != directories.end();
}

struct FstabEntry {
    std::string device;  // UUID=, LABEL= and the like are given as their links in /dev/disk
    std::string point;
    bool at_boot = false;  // It is mounted at boot or on first access.
    std::string options = {};
};

inline std::string fstab_device_path(std::string const& source) {
    constexpr std::array<std::pair<std::string_view, std::string_view>, 4> tags{
        {{"UUID=", "uuid"}, {"LABEL=", "label"}, {"PARTUUID=", "partuuid"}, {"PARTLABEL=", "partlabel"}}};
    for (auto const& [tag, directory] : tags) {
        if (!source.starts_with(tag)) continue;
        std::string value = source.substr(tag.size());
        std::erase(value, '"');
        return "/dev/disk/by-" + std::string(directory) + "/" + value;
    }
    return source;
}

// Tests bring their own file.
inline char const* fstab_path() {
    char const* const given = std::getenv("CLUSTERD_FSTAB");
    return given != nullptr ? given : "/etc/fstab";
}

// The C library does the parsing. The file is closed.
inline std::vector<FstabEntry> fstab_entries_in(FILE* file) {
    std::vector<FstabEntry> entries;
    if (file == nullptr) return entries;
    mntent line{};
    std::array<char, 4096> buffer{};
    while (getmntent_r(file, &line, buffer.data(), buffer.size()) != nullptr) {
        bool const at_boot = hasmntopt(&line, "noauto") == nullptr || hasmntopt(&line, "x-systemd.automount") != nullptr;
        entries.push_back({fstab_device_path(line.mnt_fsname), plain_path(line.mnt_dir), at_boot, line.mnt_opts});
    }
    endmntent(file);
    return entries;
}

inline std::vector<FstabEntry> read_fstab() {
    return fstab_entries_in(setmntent(fstab_path(), "re"));
}

// Empty for a comment.
inline std::string fstab_point_in(std::string line) {
    line += '\n';
    std::vector<FstabEntry> const entries = fstab_entries_in(fmemopen(line.data(), line.size(), "r"));
    return entries.empty() ? "" : entries.front().point;
}

}  // namespace clusterd
