// Recognises the characters that arrive in a file by copying from a web page, a word processor or an input method, and that look
// like ASCII or like nothing at all. Messages name them, because the reader cannot see the difference. Inside config/ only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace clusterd {

// From the least to the most deceptive; first_character() compares them.
enum class CharacterClass : std::uint8_t { ascii, other, fullwidth, dash, quote, space, invisible };

struct Character {
    char32_t code = 0;
    std::size_t bytes = 1;
    CharacterClass kind = CharacterClass::ascii;
};

// The UTF-8 character that starts at `at`. A byte that starts none is returned as U+FFFD of one byte.
Character character_at(std::string_view text, std::size_t at);
bool is_utf8(std::string_view text);

// The first character of class `least` or of a more deceptive one.
std::optional<Character> first_character(std::string_view text, CharacterClass least);

std::string code_point(Character const& character);  // "U+00A0"
// "a non-breaking space (U+00A0); replace it with an ordinary space"
std::string character_advice(Character const& character);

std::string ascii_lower(std::string_view text);
std::string_view without_outer_spaces(std::string_view text);

}  // namespace clusterd
