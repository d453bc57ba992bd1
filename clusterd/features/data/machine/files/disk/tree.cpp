#include "clusterd/features/data/machine/files/disk/tree.hpp"

#include "config/file_sets.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <array>
#include <climits>
#include <filesystem>

namespace clusterd::files {
namespace {

std::string follow_trusted_links(std::filesystem::path const& path, int& links_left) {
    std::filesystem::path real = "/";
    for (auto const& name : path.relative_path()) {
        real = plain_path(real / name);
        UniqueFd const link = open_in(AT_FDCWD, real, O_PATH);
        struct stat status{};
        if (!link || ::fstat(link.get(), &status) != 0 || !S_ISLNK(status.st_mode)) continue;
        if (status.st_uid != 0 && status.st_uid != ::geteuid())
            throw Failure(real.string() + " is a symbolic link that does not belong to root; use the real path");
        std::array<char, PATH_MAX + 1> target{};
        errno = ELOOP;
        if (--links_left < 0 || ::readlinkat(link.get(), "", target.data(), PATH_MAX) < 0) fail_to("follow", real);
        real = follow_trusted_links(real.parent_path() / target.data(), links_left);
    }
    return real;
}

}  // namespace

Tree::Tree(std::string const& path) {
    int links_left = 40;
    real_path_ = follow_trusted_links(path, links_left);
}

Place Tree::place(std::string const& path) const {
    if (!is_confined(path)) throw Failure("a path in " + real_path_ + " is too long, or leads out of it");
    std::string const whole = joined(real_path_, path);
    return {open_real_directory(parent_of(whole)), name_of(whole), whole};
}

std::vector<std::string> Tree::parents() const {
    std::vector<std::string> all;
    for (std::string path = parent_of(real_path_); !path.empty(); path = parent_of(path)) all.push_back(path);
    return all;
}

UniqueFd open_real_directory(std::string const& path) {
    UniqueFd directory = open_in(AT_FDCWD, "/", O_PATH);
    for (auto const& name : std::filesystem::path(path).relative_path()) {
        directory = open_in(directory.get(), name, O_PATH | O_DIRECTORY);
        if (directory) continue;
        if (errno != ENOENT && errno != ENOTDIR) fail_to("open", path);
        break;
    }
    return directory;
}

}  // namespace clusterd::files
