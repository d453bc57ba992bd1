#include "clusterd/features/setup/machine/file_rights.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "clusterd/wire/actions/stop.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>
#include <filesystem>

namespace clusterd::procedures {

std::vector<std::string> rights_along(std::string const& path) {
    std::vector<std::string> rights;
    std::filesystem::path place;
    for (std::filesystem::path const& part : std::filesystem::path(path)) {
        place /= part;
        struct stat status{};
        if (::stat(place.c_str(), &status) != 0) continue;
        passwd const* const user = ::getpwuid(status.st_uid);
        group const* const team = ::getgrgid(status.st_gid);
        rights.insert(rights.end(),
                      {place.string(), user != nullptr ? user->pw_name : std::to_string(status.st_uid),
                       team != nullptr ? team->gr_name : std::to_string(status.st_gid), std::to_string(status.st_mode & 03777U)});
    }
    return rights;
}

void give_rights(std::string const& path, std::vector<std::string> const& rights, std::vector<std::string>& warnings) {
    for (std::size_t index = 0; index + 3 < rights.size(); index += 4) {
        if (std::filesystem::path(rights[index]) != std::filesystem::path(path)) continue;
        passwd const* const user = ::getpwnam(rights[index + 1].c_str());
        group const* const team = ::getgrnam(rights[index + 2].c_str());
        if (user == nullptr || team == nullptr)
            warnings.push_back(
                fmt::format("The new machine lacks the user or group of {0}. Create it, and run 'chown {1}:{2} {0}' there.", path,
                            rights[index + 1], rights[index + 2]));
        UniqueFd const file(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
        if (!file || ::fchown(file.get(), user != nullptr ? user->pw_uid : 0, team != nullptr ? team->gr_gid : 0) != 0 ||
            ::fchmod(file.get(), static_cast<mode_t>(std::stoul(rights[index + 3]))) != 0 || ::fsync(file.get()) != 0)
            throw Stop{exit_failed, fmt::format("cannot set the owner and mode of {}: {}", path, errno_text())};
    }
}

}  // namespace clusterd::procedures
