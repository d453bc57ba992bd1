// Small text helpers for all layers. They use only the standard library.
#pragma once

#include <cerrno>
#include <cstdint>
#include <cstring>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

inline constexpr std::string_view white_space = " \t\r\n\v\f";

// Removes the given characters from the end. The result points into `text`.
constexpr std::string_view trim_end(std::string_view text, std::string_view characters = white_space) {
    return text.substr(0, text.find_last_not_of(characters) + 1);
}

// Removes the given characters from both ends. The result points into `text`.
constexpr std::string_view trim(std::string_view text, std::string_view characters = white_space) {
    std::size_t const first = text.find_first_not_of(characters);
    return first == std::string_view::npos ? std::string_view() : trim_end(text.substr(first), characters);
}

// Removes the first line from `text` and returns it without its '\n'. A '\r' is kept.
constexpr std::string_view pop_line(std::string_view& text) {
    std::size_t const end = text.find('\n');
    std::string_view const line = text.substr(0, end);
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
    return line;
}

// All lines, as pop_line returns them. A final '\n' does not start another line. The results point into `text`.
inline std::vector<std::string_view> split_lines(std::string_view text) {
    std::vector<std::string_view> lines;
    while (!text.empty()) lines.push_back(pop_line(text));
    return lines;
}

// Two lower-case hexadecimal digits for each byte.
inline std::string hex_text(std::span<std::uint8_t const> bytes) {
    constexpr std::string_view digits = "0123456789abcdef";
    std::string text;
    text.reserve(2 * bytes.size());
    for (std::uint8_t const byte : bytes) {
        text.push_back(digits[byte / 16U]);
        text.push_back(digits[byte % 16U]);
    }
    return text;
}

// Exactly 16 lower-case hexadecimal digits.
inline std::string hex_text(std::uint64_t number) {
    std::uint8_t bytes[8];
    for (unsigned index = 0; index < 8; ++index) bytes[index] = static_cast<std::uint8_t>(number >> (56 - 8 * index));
    return hex_text(bytes);
}

// The system's text for an error number, such as "No such file or directory". The core itself makes no system calls.
inline std::string errno_text(int error = errno) {
    return std::strerror(error);
}

}  // namespace clusterd
