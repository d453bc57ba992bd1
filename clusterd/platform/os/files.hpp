// Reading files within a size limit, and writing them completely or atomically. All functions block.
//
// An error of a function that takes a descriptor is only the system's text, such as "Input/output error", and errno is left set.
// An error of a function that takes a path is a complete message that names the path.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <sys/types.h>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd::os {

// Reads from the current position until the end of the file, but at most `limit` bytes. To detect a longer file, ask for one
// byte more than you accept.
Result<std::string> read_up_to(int fd, std::size_t limit);

// Reads a whole regular file, also one in /proc or /sys. It refuses a file that is longer than `limit`, a device and a FIFO.
Result<std::string> read_file(std::string const& path, std::size_t limit);

// The paths that match a pattern of glob(3), which also describes the flags. An error gives no paths.
std::vector<std::string> glob_paths(std::string const& pattern, int flags);

// Writes at the current position, and continues after a short write or a signal.
Result<Done> write_all(int fd, std::string_view bytes);

// An anonymous file in memory, positioned at its start. The name appears only in /proc. The error is the system's text.
Result<UniqueFd> memory_file(char const* name, std::string_view content = {});

// Makes the creation, renaming or removal of `path` survive a power cut.
Result<Done> sync_directory_of(std::string const& path);

struct ReplaceOptions {
    mode_t mode = 0600;                     // The umask does not apply.
    std::string temporary_suffix = ".tmp";  // A leftover file with this suffix is overwritten.
    std::function<int(int fd)> sync = {};   // Replaces fsync for the file's content.
};

// Creates or replaces a file. Readers see the old or the new content and never a mixture, also after a power cut. After an
// error, the file may have either content. A symbolic link at `path` is replaced, not followed.
Result<Done> replace_file(std::string const& path, std::string_view content, ReplaceOptions const& options = {});

// The same for the file `name` in an open directory. `directory_path` is used only in messages.
Result<Done> replace_file_in(int directory, std::string const& directory_path, std::string const& name, std::string_view content,
                             ReplaceOptions const& options = {});

}  // namespace clusterd::os
