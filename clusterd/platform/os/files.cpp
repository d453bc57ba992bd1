#include "clusterd/platform/os/files.hpp"

#include "clusterd/core/model/text.hpp"

#include <fcntl.h>
#include <glob.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <cstdint>
#include <cstdio>

namespace clusterd::os {
namespace {

Error file_error(char const* action, std::string const& path) {
    int const error = errno;
    return Error{std::string("cannot ") + action + " " + path + ": " + errno_text(error)};
}

std::string directory_part(std::string const& path) {
    std::size_t const slash = path.rfind('/');
    if (slash == std::string::npos) return ".";
    return slash == 0 ? "/" : path.substr(0, slash);
}

UniqueFd open_directory(std::string const& path) {
    return UniqueFd(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
}

Result<Done> fill_new_file(int fd, std::string const& path, std::string_view content, ReplaceOptions const& options) {
    (void)::fchmod(fd, options.mode);  // Some filesystems have no modes.
    if (!write_all(fd, content)) return file_error("write", path);
    if ((options.sync ? options.sync(fd) : ::fsync(fd)) != 0) return file_error("sync", path);
    return Done{};
}

}  // namespace

Result<std::string> read_up_to(int fd, std::size_t limit) {
    // A short file is read into one allocation, so that a caller can wipe the only copy of a secret.
    constexpr std::size_t first_size = 4096;
    std::string bytes;
    std::size_t size = 0;
    while (size < limit) {
        if (size == bytes.size()) bytes.resize(std::min(limit, std::max(first_size, 2 * size)));
        ssize_t const count = ::read(fd, bytes.data() + size, bytes.size() - size);
        if (count < 0 && errno == EINTR) continue;
        if (count < 0) return Error{errno_text()};
        if (count == 0) break;
        size += static_cast<std::size_t>(count);
    }
    bytes.resize(size);
    return bytes;
}

Result<std::string> read_file(std::string const& path, std::size_t limit) {
    // Without O_NONBLOCK, opening a FIFO would wait for a writer.
    UniqueFd const file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY));
    struct stat status{};
    if (!file || ::fstat(file.get(), &status) != 0) return file_error("open", path);
    if (!S_ISREG(status.st_mode)) return Error{path + " is not a regular file"};
    auto bytes = read_up_to(file.get(), limit == SIZE_MAX ? limit : limit + 1);
    if (!bytes) return Error{"cannot read " + path + ": " + bytes.error()};
    if (bytes->size() > limit) return Error{path + " is larger than the limit of " + std::to_string(limit) + " bytes"};
    return bytes;
}

std::vector<std::string> glob_paths(std::string const& pattern, int flags) {
    glob_t found{};
    std::vector<std::string> paths;
    if (::glob(pattern.c_str(), flags, nullptr, &found) == 0) paths.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
    ::globfree(&found);
    return paths;
}

Result<Done> write_all(int fd, std::string_view bytes) {
    while (!bytes.empty()) {
        ssize_t const count = ::write(fd, bytes.data(), bytes.size());
        if (count < 0 && errno == EINTR) continue;
        if (count == 0) errno = EIO;
        if (count <= 0) return Error{errno_text()};
        bytes.remove_prefix(static_cast<std::size_t>(count));
    }
    return Done{};
}

Result<UniqueFd> memory_file(char const* name, std::string_view content) {
    UniqueFd file(::memfd_create(name, MFD_CLOEXEC));
    if (!file || !write_all(file.get(), content) || ::lseek(file.get(), 0, SEEK_SET) != 0) return Error{errno_text()};
    return file;
}

Result<Done> sync_directory_of(std::string const& path) {
    std::string const directory_path = directory_part(path);
    UniqueFd const directory = open_directory(directory_path);
    if (!directory || ::fsync(directory.get()) != 0) return file_error("sync the directory", directory_path);
    return Done{};
}

Result<Done> replace_file(std::string const& path, std::string_view content, ReplaceOptions const& options) {
    std::string const directory_path = directory_part(path);
    UniqueFd const directory = open_directory(directory_path);
    if (!directory) return file_error("open the directory", directory_path);
    return replace_file_in(directory.get(), directory_path, path.substr(path.rfind('/') + 1), content, options);
}

Result<Done> replace_file_in(int directory, std::string const& directory_path, std::string const& name, std::string_view content,
                             ReplaceOptions const& options) {
    std::string const temporary = name + options.temporary_suffix;
    std::string const temporary_path = directory_path + (directory_path.ends_with('/') ? "" : "/") + temporary;
    // A leftover is removed rather than reused, because another user may own it or have it open.
    ::unlinkat(directory, temporary.c_str(), 0);
    UniqueFd const file(::openat(directory, temporary.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, options.mode));
    if (!file) return file_error("create", temporary_path);
    Result<Done> outcome = fill_new_file(file.get(), temporary_path, content, options);
    if (outcome && ::renameat(directory, temporary.c_str(), directory, name.c_str()) != 0)
        outcome = file_error("rename", temporary_path);
    if (!outcome) {
        ::unlinkat(directory, temporary.c_str(), 0);
        return outcome;
    }
    if (::fsync(directory) != 0) return file_error("sync the directory", directory_path);
    return Done{};
}

}  // namespace clusterd::os
