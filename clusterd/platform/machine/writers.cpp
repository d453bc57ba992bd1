#include "clusterd/platform/machine/writers.hpp"

#include "clusterd/platform/machine/configuration_walk.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "config/file_sets.hpp"

#include <sys/stat.h>
#include <sys/xattr.h>
#include <filesystem>

namespace clusterd::machine {
namespace {

constexpr std::size_t most_searched_paths = 500'000;

class WriterSearch {
public:
    std::optional<OtherWriters> run(std::vector<std::string> const& paths) {
        for (std::string const& path : paths) pending_.push_back(resolve(path));
        for (std::size_t count = 0; !pending_.empty() && (!found_ || found_->only_user); ++count) {
            std::string const path = std::move(pending_.back());
            pending_.pop_back();
            if (count > most_searched_paths) add(std::nullopt, path);
            visit(path);
        }
        return found_;
    }

private:
    void add(std::optional<uid_t> user, std::string const& path) {
        if (!found_)
            found_ = {user, path};
        else if (found_->only_user && found_->only_user != user)
            found_ = {std::nullopt, path};
    }

    // In a sticky directory such as /tmp, others can add names but cannot replace them.
    mode_t inspect(std::string const& path, bool new_names_matter) {
        struct stat status{};
        if (::lstat(path.c_str(), &status) != 0) return 0;
        mode_t const mode = status.st_mode;
        if (S_ISCHR(mode) || S_ISSOCK(mode)) return mode;
        if (status.st_uid != 0) add(status.st_uid, path);
        if (S_ISLNK(mode) || (S_ISDIR(mode) && (mode & S_ISVTX) != 0 && !new_names_matter)) return mode;
        bool const by_group =
            (mode & S_IWGRP) != 0 && (status.st_gid != 0 || ::lgetxattr(path.c_str(), "system.posix_acl_access", nullptr, 0) > 0);
        if (by_group || (mode & S_IWOTH) != 0) add(std::nullopt, path);
        return mode;
    }

    std::string resolve(std::filesystem::path const& path) {
        links_left_ = 40;
        return *named_.insert(follow(path)).first;
    }

    std::string follow(std::filesystem::path const& path) {
        std::filesystem::path real = "/";
        for (auto const& name : path.relative_path()) {
            real = plain_path(real / name);
            mode_t const mode = inspect(real, false);
            if (mode == 0) inspect(real.parent_path(), true);
            std::error_code error;
            if (S_ISLNK(mode) && --links_left_ >= 0) real = follow(real.parent_path() / std::filesystem::read_symlink(real, error));
        }
        return real;
    }

    // A disabled site counts only if a link or another file names it.
    void add_included_files(std::string const& path) {
        if ((is_dormant(path) && !named_.contains(path)) || !read_.insert(path).second) return;
        std::string const text = text_of_file(path);
        if (text.find('\0') != std::string::npos) return;
        for (std::string const& included : included_paths(text)) {
            std::string const pattern = std::filesystem::path(path).parent_path() / included;
            resolve(pattern);  // It finds who could create such a file.
            for (std::string const& match : paths_matching(pattern)) pending_.push_back(resolve(match));
        }
    }

    void visit(std::string const& path) {
        mode_t const mode = inspect(path, true);
        if (S_ISREG(mode)) return add_included_files(path);
        if ((!S_ISLNK(mode) && !S_ISDIR(mode)) || !visited_.insert(path).second) return;
        if (S_ISLNK(mode)) return pending_.push_back(resolve(path));
        std::error_code error;
        for (std::filesystem::directory_iterator each(path, error), end; !error && each != end; each.increment(error))
            pending_.push_back(each->path());
        if (error) add(std::nullopt, path);
    }

    std::optional<OtherWriters> found_;
    std::vector<std::string> pending_;
    std::set<std::string> visited_, named_, read_;
    int links_left_ = 0;
};

}  // namespace

std::optional<OtherWriters> find_other_writers(std::vector<std::string> const& paths) {
    return WriterSearch().run(paths);
}

}  // namespace clusterd::machine
