// Quotes text for Redis's configuration files. Pure.
#pragma once

#include <fmt/format.h>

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

}  // namespace clusterd::redis
