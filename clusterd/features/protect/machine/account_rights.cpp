#include "clusterd/features/protect/machine/account_rights.hpp"

#include "clusterd/features/protect/machine/trees.hpp"

#include <sys/syscall.h>
#include <unistd.h>
#include <filesystem>
#include <future>

namespace clusterd::applications {
namespace {

constexpr int most_tested_entries = 200'000;

// access(2) judges by the real IDs. Unlike the C library's functions, the system calls change them only for their own thread.
bool holds_for(ServiceAccount const& account, std::function<bool()> const& test) {
    std::vector<gid_t> groups = groups_of_user(account.user);
    groups.insert(groups.end(), account.groups.begin(), account.groups.end());
    if (groups.empty()) groups.push_back(account.user);
    auto const as_account = [&] {
        return ::syscall(SYS_setgroups, groups.size(), groups.data()) == 0 &&
               ::syscall(SYS_setresgid, groups.front(), -1, -1) == 0 && ::syscall(SYS_setresuid, account.user, -1, -1) == 0 &&
               test();
    };
    return std::async(std::launch::async, as_account).get();
}

bool is_readable_or_missing(std::string const& path) {
    struct stat status{};
    return ::stat(path.c_str(), &status) != 0 || ::access(path.c_str(), S_ISDIR(status.st_mode) ? R_OK | X_OK : R_OK) == 0;
}

}  // namespace

bool ServiceAccount::can_change(std::string const& file) const {
    return !holds_for(*this, [&] {
        std::error_code error;
        for (std::filesystem::path path : {std::filesystem::path(file), std::filesystem::canonical(file, error)})
            for (struct stat status{}; path.has_relative_path() && ::stat(path.c_str(), &status) == 0; path = path.parent_path()) {
                bool const is_sticky = S_ISDIR(status.st_mode) && (status.st_mode & S_ISVTX) != 0;
                if (status.st_uid == user || (!is_sticky && ::access(path.c_str(), W_OK) == 0)) return false;
            }
        return true;
    });
}

bool ServiceAccount::can_read(std::string const& path) const {
    return holds_for(*this, [&path] { return is_readable_or_missing(path); });
}

bool ServiceAccount::can_read_tree(std::string const& path) const {
    return holds_for(*this, [&path] {
        if (!is_readable_or_missing(path)) return false;
        std::error_code error, ignored;
        int count = 0;
        for (std::filesystem::recursive_directory_iterator entry(path, error), end; !error && entry != end;
             entry.increment(error)) {
            if (++count > most_tested_entries) return false;
            if (!entry->is_symlink(ignored) && entry->path().filename() != "lost+found" && !is_readable_or_missing(entry->path()))
                return false;
        }
        return true;
    });
}

}  // namespace clusterd::applications
