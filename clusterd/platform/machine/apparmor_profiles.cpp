#include "clusterd/platform/machine/apparmor_profiles.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"

#include <algorithm>

namespace clusterd::machine {
namespace {

using ProfileWords = std::vector<std::string>;

// A label reads like "named (enforce)" or "/usr/sbin/cupsd//third_party (enforce)".
std::string profile_of_process(std::string const& process) {
    std::string const label = text_of_file("/proc/" + process + "/attr/apparmor/current");
    return label.contains(" (") ? label.substr(0, std::min(label.find(" ("), label.find("//"))) : "";
}

std::vector<ProfileWords> lines_of_profile(std::string const& path) {
    std::vector<ProfileWords> lines;
    for (std::string const text = text_of_file(path); std::string_view const line : split_lines(text))
        if (ProfileWords words = words_between(line, " \t\"");
            !words.empty() && (!words[0].starts_with('#') || words[0] == "#include"))
            lines.push_back(std::move(words));
    return lines;
}

bool defines_profile(ProfileWords const& line, std::set<std::string> const& profiles) {
    return line.size() > 1 && line.back().ends_with('{') && profiles.contains(line[line[0] == "profile" ? 1 : 0]);
}

// It is empty for any other line.
std::string included_profile_file(ProfileWords const& line) {
    if (!line[0].ends_with("include") || line.size() < 2) return {};
    std::string const name(trim(line.back(), "<>"));
    return name.starts_with('/') ? name : apparmor_directory + ("/" + name);
}

}  // namespace

std::set<std::string> apparmor_files_of(std::vector<std::string> const& processes) {
    std::set<std::string> profiles, files;
    for (std::string const& process : processes) profiles.insert(profile_of_process(process));
    profiles.erase("");
    if (profiles.empty()) return files;
    for (std::string const& path : paths_matching(std::string(apparmor_directory) + "/*")) {
        auto const lines = lines_of_profile(path);
        if (path.contains(".dpkg-") ||
            std::ranges::none_of(lines, [&](auto const& line) { return defines_profile(line, profiles); }))
            continue;
        files.insert(path);
        for (ProfileWords const& line : lines)
            if (std::string const file = included_profile_file(line); !file.empty() && !lines_of_profile(file).empty())
                files.insert(file);
    }
    return files;
}

}  // namespace clusterd::machine
