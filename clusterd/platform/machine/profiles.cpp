#include "clusterd/platform/machine/profiles.hpp"

#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/os/files.hpp"

#include <fmt/format.h>

namespace clusterd::machine {

Result<std::vector<Profile>> installed_profiles() {
    std::map<std::string, std::string> paths;
    for (std::string const directory : {"/usr/share/clusterd", "/usr/local/share/clusterd", "/etc/clusterd"})
        for (std::string const& path : paths_matching(directory + "/applications/*.xml"))
            paths[path.substr(path.rfind('/'))] = path;
    std::vector<Profile> profiles;
    for (auto const& [name, path] : paths) {
        auto const text = os::read_file(path, longest_profile);
        auto profile = text ? parse_profile(*text) : text.failure();
        if (!profile) return Error{fmt::format("{}: {}. Correct or remove the file", path, profile.error())};
        profiles.push_back(std::move(*profile));
    }
    return profiles;
}

}  // namespace clusterd::machine
