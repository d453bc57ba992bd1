// Helpers for building the sandbox. A step that fails throws, so that no trial runs in an incomplete sandbox.
#pragma once

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/os/files.hpp"
#include "config/file_sets.hpp"

#include <fcntl.h>
#include <sys/mount.h>
#include <sys/statvfs.h>
#include <cstdlib>
#include <filesystem>
#include <stdexcept>
#include <string>

namespace clusterd::trial {

using machine::text_of_file;

inline void must(bool worked, std::string const& action) {
    if (!worked) throw std::runtime_error("cannot " + action + ": " + errno_text());
}

inline void put_file(std::filesystem::path const& path, std::string_view text) {
    std::filesystem::create_directories(path.parent_path());
    UniqueFd const file(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644));
    must(file && os::write_all(file.get(), text), "write " + path.string());
}

inline void mount_new(char const* type, std::string const& point, unsigned long flags, std::string const& options = {}) {
    must(::mount(type, point.c_str(), type, flags, options.c_str()) == 0, std::string("mount ") + type + " on " + point);
}

// For the kernel's files of labelled numbers. It is 0 if the label is missing.
inline std::uint64_t number_after(std::string const& text, std::string_view label) {
    std::size_t const place = text.find(label);
    return place == std::string::npos ? 0 : std::strtoull(text.c_str() + place + label.size(), nullptr, 10);
}

inline bool is_full(struct statvfs const& space) {
    return (space.f_flag & ST_RDONLY) == 0 &&
           ((space.f_blocks != 0 && space.f_bavail == 0) || (space.f_files != 0 && space.f_favail == 0));
}

template <class Directories = std::initializer_list<std::string_view>>
bool is_within_any(std::string_view path, Directories const& directories) {
    for (auto const& directory : directories)
        if (lies_within(path, directory)) return true;
    return false;
}

}  // namespace clusterd::trial
