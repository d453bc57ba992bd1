// Finds evidence that somebody has changed a service's files. It blocks.
#pragma once

#include "clusterd/platform/os/unit_files.hpp"

#include <sys/stat.h>
#include <chrono>
#include <deque>

namespace clusterd::os {

using WallTime = std::chrono::system_clock::time_point;

// It is the epoch for a missing file. Unlike the time of modification, a restore cannot set this time back.
inline WallTime time_of_change(std::filesystem::path const& path) {
    struct stat status{};
    ::lstat(path.c_str(), &status);
    return WallTime(std::chrono::seconds(status.st_ctim.tv_sec) + std::chrono::nanoseconds(status.st_ctim.tv_nsec));
}

// A file of the trees whose last change was between the two times, or else such a directory, or nothing.
inline std::string path_changed_between(std::vector<std::string> const& trees, WallTime first, WallTime last) {
    constexpr int most_entries = 50'000;
    std::deque<std::filesystem::path> open(trees.begin(), trees.end());
    std::string directory;
    for (int seen = 0; !open.empty() && seen < most_entries; ++seen, open.pop_front()) {
        std::filesystem::path const& path = open.front();
        std::error_code error;
        bool const is_directory = std::filesystem::is_directory(std::filesystem::symlink_status(path, error));
        WallTime const time = time_of_change(path);
        if (time > first && time <= last && !path.filename().string().starts_with("zzz-clusterd")) {
            if (!is_directory) return path;
            directory = path;
        }
        if (is_directory)
            for (auto& entry : unit_files::entries_of_directory(path)) open.push_back(std::move(entry));
    }
    return directory;
}

}  // namespace clusterd::os
