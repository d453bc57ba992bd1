// Recognises a full filesystem in the error that a server, or a check of it, has given.
#pragma once

#include <algorithm>
#include <array>
#include <cctype>
#include <string_view>

namespace clusterd {

// These are the words of the C library, Node.js, SQLite, MariaDB, PostgreSQL, Samba and HTTP's status 507.
inline bool names_lack_of_space(std::string_view error) {
    constexpr auto phrases = std::to_array<std::string_view>(
        {"no space left", "quota exceeded", "enospc", "edquot", "errno 28", "errno: 28", "errno=28", "errcode: 28", "error 28",
         "disk is full", "disk full", "disk_full", "disk space", "insufficient storage", "status 507"});
    auto const is_same = [](char written, char wanted) { return std::tolower(static_cast<unsigned char>(written)) == wanted; };
    return std::ranges::any_of(phrases, [&](std::string_view phrase) {
        return std::search(error.begin(), error.end(), phrase.begin(), phrase.end(), is_same) != error.end();
    });
}

}  // namespace clusterd
