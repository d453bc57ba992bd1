// Reads the files that hold a driver's or agent's secrets (`...-file` attributes): only those that others can't read or change.
//
// Called each time they are needed, so that a changed secret counts at once. Errors never repeat what stands in the file.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "config/secrets/secret_text.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string>
#include <vector>

namespace clusterd {

inline constexpr std::size_t max_secret_file = 64u << 10;

inline Result<std::string> read_secret_file(std::string const& path) {
    UniqueFd const fd(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY));
    if (!fd) return Error{path + " can't be opened: " + std::strerror(errno)};
    struct stat st {};
    if (fstat(fd.get(), &st) != 0 || !S_ISREG(st.st_mode)) return Error{path + " isn't a regular file"};
    if (st.st_uid != 0 && st.st_uid != geteuid()) return Error{path + " belongs to another user; run: chown root " + path};
    if (st.st_mode & 077) return Error{path + " can be read or changed by other users; run: chmod 600 " + path};
    if (static_cast<std::size_t>(st.st_size) > max_secret_file) return Error{path + " is longer than 64 KiB"};
    std::string text(static_cast<std::size_t>(st.st_size), '\0');
    ssize_t const n = pread(fd.get(), text.data(), text.size(), 0);
    if (n < 0) return Error{path + " can't be read: " + std::strerror(errno)};
    text.resize(static_cast<std::size_t>(n));
    auto plain = secret_text(text);
    return plain ? plain : Error{path + " " + plain.error()};
}

// Its lines, without empty ones and those that start with #.
inline Result<std::vector<std::string>> read_secret_lines(std::string const& path) {
    auto text = read_secret_file(path);
    if (!text) return Error{text.error()};
    auto lines = secret_lines(*text);
    return lines ? lines : Error{path + " " + lines.error()};
}

// NAME=value for each variable of an `environment-file`.
inline Result<std::vector<std::string>> read_environment_file(std::string const& path) {
    auto const lines = read_secret_lines(path);
    if (!lines) return Error{lines.error()};
    auto environment = environment_of_lines(*lines);
    return environment ? environment : Error{path + " " + environment.error()};
}

}  // namespace clusterd
