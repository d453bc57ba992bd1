#include "clusterd/platform/machine/profiles.hpp"

#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/os/files.hpp"
#include "config/attributes.hpp"
#include "config/profiles/shipped.hpp"
#include "config/text/words.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <unistd.h>
#include <filesystem>

namespace clusterd::machine {
namespace {

// The first file or directory on the way to `path` that another user can change, or an empty text.
std::string part_open_to_others(std::filesystem::path const& path, uid_t trusted, int links = 0) {
    constexpr int most_links = 8;
    std::filesystem::path start;
    for (std::filesystem::path const& part : path) {
        start /= part;
        struct stat status{};
        if (::lstat(start.c_str(), &status) != 0) return {};
        if (status.st_uid != 0 && status.st_uid != trusted) return start;
        if (S_ISLNK(status.st_mode)) {
            std::error_code error;
            auto const target = start.parent_path() / std::filesystem::read_symlink(start, error);
            std::string open = error || links == most_links ? start.string() : part_open_to_others(target, trusted, links + 1);
            if (!open.empty()) return open;
            continue;
        }
        // In a directory such as /tmp, others cannot replace root's entries.
        bool const protects_entries = S_ISDIR(status.st_mode) && (status.st_mode & S_ISVTX) != 0;
        if ((status.st_mode & (S_IWGRP | S_IWOTH)) != 0 && !protects_entries) return start;
    }
    return {};
}

Result<Profile> read_profile(std::string const& path, uid_t trusted) {
    if (std::string const open = part_open_to_others(path, trusted); !open.empty())
        return Error{fmt::format("{0}: only root may be able to change a profile. Run 'chown -h root {1}' and 'chmod go-w {1}'",
                                 path, open)};
    auto const text = os::read_file(path, longest_profile);
    if (!text) return Error{text.error() + ". Correct or remove this profile"};
    auto profile = parse_profile(*text);
    if (!profile) return Error{fmt::format("{}, {}. Correct or remove this profile", path, profile.error())};
    profile->sources = {path};
    return profile;
}

std::string program_of_command(std::string const& command) {
    auto const words = split_words(command);
    return words && !words->empty() ? words->front() : "";
}

}  // namespace

LoadedProfiles load_profiles(std::string const& directory, uid_t trusted) {
    LoadedProfiles loaded;
    std::map<std::string, Profile> own;
    for (std::string const& path : paths_matching(directory + "/*.xml")) {
        if (auto profile = read_profile(path, trusted))
            own.emplace(std::filesystem::path(path).filename(), std::move(*profile));
        else
            loaded.problems.push_back(profile.error());
    }
    for (auto const& [name, profile] : shipped_profiles())
        if (!own.contains(name)) loaded.profiles.push_back(profile);
    for (auto& entry : own) loaded.profiles.push_back(std::move(entry.second));
    return loaded;
}

Result<Profiles> installed_profiles() {
    LoadedProfiles loaded = load_profiles();
    if (!loaded.problems.empty()) return Error{loaded.problems.front()};
    return std::move(loaded.profiles);
}

Profile unit_profile(std::string const& unit) {
    return profile_of_unit(load_profiles().profiles, unit);
}

Profile program_profile(std::string const& program) {
    return profile_of_program(load_profiles().profiles, program);
}

Profile resource_profile(ResourceSpec const& resource) {
    Attributes const given(resource.attributes);
    if (resource.type == "service") return unit_profile(given.text("unit"));
    return resource.type == "process" ? program_profile(program_of_command(given.text("command"))) : Profile{};
}

std::vector<ProfileSite> known_sites() {
    std::vector<ProfileSite> sites;
    for (Profile const& profile : load_profiles().profiles)
        if (profile.site) sites.push_back(*profile.site);
    return sites;
}

ProfileTest installed_test(Profile const& profile) {
    for (ProfileTest const& test : profile.tests)
        if (::access(program_of_command(test.command).c_str(), X_OK) == 0) return test;
    return {};
}

std::vector<std::string> expand_paths(std::vector<std::string> const& patterns) {
    std::vector<std::string> paths;
    for (std::string const& pattern : patterns) {
        bool const is_plain = pattern.find_first_of("*?[") == std::string::npos;
        for (std::string& path : is_plain ? std::vector{pattern} : paths_matching(pattern)) paths.push_back(std::move(path));
    }
    return paths;
}

}  // namespace clusterd::machine
