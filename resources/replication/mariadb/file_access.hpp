// Access to files with the rights of the server's user, who can put symbolic links anywhere in the server's directories.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <fcntl.h>
#include <pwd.h>
#include <sys/fsuid.h>
#include <array>
#include <filesystem>
#include <stdexcept>

namespace clusterd::mariadb {

namespace fs = std::filesystem;

// The calling thread accesses files as the given user while this object exists.
class FileAccessAs {
public:
    explicit FileAccessAs(std::string const& user) {
        passwd entry{};
        passwd* found = nullptr;
        std::array<char, 4096> buffer{};
        getpwnam_r(user.c_str(), &entry, buffer.data(), buffer.size(), &found);
        if (found == nullptr) throw std::runtime_error("the user " + user + " does not exist; install the package mariadb-server");
        uid = entry.pw_uid;
        previous_group_ = static_cast<gid_t>(setfsgid(entry.pw_gid));
        previous_user_ = static_cast<uid_t>(setfsuid(uid));
    }
    FileAccessAs(FileAccessAs const&) = delete;
    FileAccessAs& operator=(FileAccessAs const&) = delete;
    ~FileAccessAs() {
        setfsuid(previous_user_);
        setfsgid(previous_group_);
    }

    uid_t uid = 0;

private:
    uid_t previous_user_ = 0;
    gid_t previous_group_ = 0;
};

// Runs `action` as the user, and turns the exceptions of std::filesystem into errors.
template <class Action>
auto as_user(std::string const& user, Action const& action) -> Result<decltype(action())> {
    try {
        FileAccessAs const access(user);
        return action();
    } catch (fs::filesystem_error const& error) {
        return Error{"cannot access " + error.path1().string() + ": " + error.code().message()};
    } catch (std::runtime_error const& error) {
        return Error{error.what()};
    }
}

[[noreturn]] inline void throw_errno(fs::path const& path) {
    throw fs::filesystem_error("", path, std::error_code(errno, std::generic_category()));
}

inline void flush_directory(fs::path const& path, int (*flush)(int) = fsync) {
    UniqueFd const directory(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!directory || flush(directory.get()) != 0) throw_errno(path);
}

}  // namespace clusterd::mariadb
