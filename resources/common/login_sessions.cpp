// See login_sessions.hpp.
#include "resources/common/login_sessions.hpp"

#include "clusterd/platform/os/files.hpp"

#include <fcntl.h>
#include <algorithm>
#include <cctype>
#include <filesystem>
#include <set>
#include <sstream>

namespace clusterd {
namespace {

std::set<std::string> words_outside_comments(std::string const& script) {
    std::set<std::string> words;
    std::istringstream lines(script);
    for (std::string line; std::getline(lines >> std::ws, line);) {
        if (line.starts_with('#')) continue;
        auto const separates = [](unsigned char c) { return std::isalnum(c) == 0 && c != '_' && c != '-'; };
        std::replace_if(line.begin(), line.end(), separates, ' ');
        std::istringstream parts(line);
        for (std::string word; parts >> word;) words.insert(word);
    }
    return words;
}

std::string beginning_of(std::string const& path, std::size_t most = std::size_t{1} << 20) {
    std::error_code error;
    if (!std::filesystem::is_regular_file(path, error)) return {};
    UniqueFd const file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
    auto const text = os::read_up_to(file.get(), most);
    return text ? *text : std::string();
}

bool opens_sessions(std::string const& script) {
    std::set<std::string> const words = words_outside_comments(script);
    auto const mentions = [&](std::initializer_list<char const*> names) {
        return std::any_of(names.begin(), names.end(), [&](char const* name) { return words.contains(name); });
    };
    // The MySQL agents switch users in a library that they share.
    return mentions({"su", "runuser", "sudo", "mysql-common"}) &&
           !mentions({"busctl", "dbus-send", "gdbus", "machinectl", "firewall-cmd", "nmcli", "podman", "systemd-run"});
}

}  // namespace

bool ocf_agent_opens_sessions(std::string const& path) {
    return opens_sessions(beginning_of(path));
}

bool command_opens_sessions(std::string const& command) {
    std::string text = command;
    std::ranges::replace_if(text, [](char c) { return std::string_view("'\";&|()").find(c) != std::string_view::npos; }, ' ');
    std::istringstream words(text);
    for (std::string word; words >> word;)
        if (word.starts_with('/') && (word.ends_with(".sh") || beginning_of(word, 2) == "#!"))
            text.append("\n").append(beginning_of(word));
    return opens_sessions(text);
}

}  // namespace clusterd
