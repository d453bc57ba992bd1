// The system calls that change what is on the disk. Tests override them to cut the power at each step. All of them throw Failure.
#pragma once

#include "clusterd/features/data/machine/files/model/manifest.hpp"
#include "clusterd/platform/os/directory_entries.hpp"

namespace clusterd::files {

// From this number of files on, their filesystem is synced in one step. That also writes other programs' data, so it does not pay
// for fewer.
inline constexpr std::size_t files_in_a_batch = 128;

// `shown` is the path for an error's message.
class Disk {
public:
    virtual ~Disk() = default;
    virtual void write(int fd, std::string_view bytes, std::string const& shown);
    virtual void sync(int fd, std::string const& shown);
    // Returns false if each file needs its own sync on this type of filesystem.
    virtual bool sync_filesystem(int fd, std::string const& shown);
    virtual void rename(int directory, std::string const& from, std::string const& to, std::string const& shown);
    // Returns false for a directory that is not empty. A missing name is no error.
    virtual bool remove(int directory, std::string const& name, std::string const& shown);
};

// Throws "cannot VERB PATH: " with the text of errno.
[[noreturn]] void fail_to(char const* verb, std::string const& path);
std::vector<std::string> names_in_directory(int directory, std::string const& shown);
using os::open_in;
using os::path_of_descriptor;

}  // namespace clusterd::files
