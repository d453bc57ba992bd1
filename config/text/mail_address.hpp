// The mail addresses and servers that an <alert> accepts.
#pragma once

#include <algorithm>
#include <string_view>

namespace clusterd {

inline bool has_only_letters_digits_and(std::string_view text, std::string_view signs) {
    return !text.empty() && std::ranges::all_of(text, [signs](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               signs.find(c) != std::string_view::npos;
    });
}

inline bool is_mail_address(std::string_view text) {
    std::size_t const sign = text.find('@');
    return sign != std::string_view::npos && text.size() < 255 && has_only_letters_digits_and(text.substr(0, sign), ".+-_'=/") &&
           has_only_letters_digits_and(text.substr(sign + 1), ".-");
}

}  // namespace clusterd
