// The users who may act as root in the permanent console. Only root writes the file, so no group or directory service can add one.
//
// Each line has a user's id, a space and the name, so that a later account with that name or that id gains nothing. This header has
// no source file, so that clusterd-login links nothing else.
#pragma once

#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>
#include <set>
#include <sstream>
#include <string>

namespace clusterd::os {

inline constexpr char const* administrators_file = "/etc/clusterd/administrators";
// The names of the users whose account is locked or expired on either node. They have no role meanwhile.
inline constexpr char const* suspended_users_file = "/etc/clusterd/suspended-users";
inline constexpr off_t largest_administrators_file = 64 << 10;

// The line of this user, or an empty text if there is no such user.
inline std::string administrator_line(std::string const& user) {
    passwd const* const account = ::getpwnam(user.c_str());
    return account != nullptr && user == account->pw_name ? std::to_string(account->pw_uid) + " " + user : "";
}

inline std::string administrator_name(std::string const& line) {
    return line.substr(line.find(' ') + 1);
}

// The file counts as empty if it is too large, or if anyone but root can write to it.
inline std::set<std::string> lines_of_roots_file(char const* path) {
    int const file = ::open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (file < 0) return {};
    struct stat status{};
    bool const is_safe = ::fstat(file, &status) == 0 && S_ISREG(status.st_mode) && status.st_uid == 0 &&
                         (status.st_mode & (S_IWGRP | S_IWOTH)) == 0 && status.st_size <= largest_administrators_file;
    std::string text(is_safe ? static_cast<std::size_t>(status.st_size) : 0, ' ');
    if (::read(file, text.data(), text.size()) != static_cast<ssize_t>(text.size())) text.clear();
    ::close(file);
    std::set<std::string> lines;
    std::istringstream stream(text);
    for (std::string line; std::getline(stream, line);)
        if (!line.empty()) lines.insert(line);
    return lines;
}

inline std::set<std::string> administrator_lines() {
    return lines_of_roots_file(administrators_file);
}

inline bool is_administrator(std::string const& user) {
    return administrator_lines().contains(administrator_line(user));
}

}  // namespace clusterd::os
