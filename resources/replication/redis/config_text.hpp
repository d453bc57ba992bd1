// The syntax of Redis's configuration files. Pure. Callers pass at most 1 MiB of text.
#pragma once

#include <fmt/format.h>

#include <iomanip>
#include <sstream>
#include <string>
#include <string_view>

namespace clusterd::redis {

// Any text as one argument.
inline std::string config_argument(std::string_view text) {
    std::string argument = "\"";
    for (char const c : text) {
        bool const is_plain = c >= ' ' && c <= '~' && c != '"' && c != '\\';
        argument += is_plain ? std::string(1, c) : fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
    }
    return argument + '"';
}

// The value in the last line with this setting, or else `value`. Included files are not read.
inline std::string last_setting(std::string const& text, std::string const& name, std::string value) {
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        std::istringstream words(line);
        if (std::string word; words >> word && word == name) words >> std::quoted(value);
    }
    return value;
}

}  // namespace clusterd::redis
