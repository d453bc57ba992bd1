// See characters.hpp.
#include "config/text/characters.hpp"

#include <algorithm>
#include <array>
#include <cstdio>

namespace clusterd {
namespace {

struct CharacterRange {
    char32_t first, last;
    CharacterClass kind;
    char const* name;
};

// The first row that matches is used.
constexpr CharacterRange character_ranges[] = {
    {0x0080, 0x009f, CharacterClass::invisible, "an invisible control character"},
    {0x00a0, 0x00a0, CharacterClass::space, "a non-breaking space"},
    {0x00ab, 0x00ab, CharacterClass::quote, "a typographic quote"},
    {0x00ad, 0x00ad, CharacterClass::invisible, "an invisible soft hyphen"},
    {0x00b4, 0x00b4, CharacterClass::quote, "an acute accent"},
    {0x00bb, 0x00bb, CharacterClass::quote, "a typographic quote"},
    {0x061c, 0x061c, CharacterClass::invisible, "an invisible text direction mark"},
    {0x2007, 0x2007, CharacterClass::space, "a non-breaking space"},
    {0x2000, 0x200a, CharacterClass::space, "a typographic space"},
    {0x200b, 0x200b, CharacterClass::invisible, "an invisible zero-width space"},
    {0x200c, 0x200d, CharacterClass::invisible, "an invisible zero-width character"},
    {0x200e, 0x200f, CharacterClass::invisible, "an invisible text direction mark"},
    {0x2011, 0x2011, CharacterClass::dash, "a typographic non-breaking hyphen"},
    {0x2013, 0x2013, CharacterClass::dash, "a typographic en dash"},
    {0x2014, 0x2014, CharacterClass::dash, "a typographic em dash"},
    {0x2010, 0x2015, CharacterClass::dash, "a typographic dash"},
    {0x2018, 0x201f, CharacterClass::quote, "a typographic quote"},
    {0x2028, 0x2029, CharacterClass::space, "a Unicode line separator"},
    {0x202a, 0x202e, CharacterClass::invisible, "an invisible text direction mark"},
    {0x202f, 0x202f, CharacterClass::space, "a narrow non-breaking space"},
    {0x2032, 0x2033, CharacterClass::quote, "a typographic quote"},
    {0x2039, 0x203a, CharacterClass::quote, "a typographic quote"},
    {0x205f, 0x205f, CharacterClass::space, "a typographic space"},
    {0x2060, 0x2064, CharacterClass::invisible, "an invisible zero-width character"},
    {0x2066, 0x2069, CharacterClass::invisible, "an invisible text direction mark"},
    {0x2212, 0x2212, CharacterClass::dash, "a typographic minus sign"},
    {0x3000, 0x3000, CharacterClass::space, "a full-width (ideographic) space"},
    {0x3001, 0x3002, CharacterClass::fullwidth, "a full-width punctuation mark"},
    {0xfeff, 0xfeff, CharacterClass::invisible, "an invisible byte order mark"},
    {0xff02, 0xff02, CharacterClass::quote, "a full-width quote"},
    {0xff07, 0xff07, CharacterClass::quote, "a full-width quote"},
    {0xff01, 0xff5e, CharacterClass::fullwidth, "a full-width character"},
};
constexpr CharacterRange any_other_character{0, 0, CharacterClass::other, "a character that is not ASCII"};
constexpr Character not_a_character{0xfffd, 1, CharacterClass::other};

CharacterRange const& character_range(char32_t code) {
    for (CharacterRange const& range : character_ranges)
        if (code >= range.first && code <= range.last) return range;
    return any_other_character;
}

char const* character_remedy(CharacterClass kind) {
    switch (kind) {
        case CharacterClass::space:
            return "; replace it with an ordinary space";
        case CharacterClass::invisible:
            return "; delete it";
        case CharacterClass::quote:
            return "; type straight quotes (\" or ') instead";
        case CharacterClass::dash:
            return "; type - or -- instead";
        case CharacterClass::fullwidth:
            return "; type the ASCII character instead";
        case CharacterClass::ascii:
        case CharacterClass::other:
            break;
    }
    return "";
}

}  // namespace

Character character_at(std::string_view text, std::size_t at) {
    auto const lead = static_cast<unsigned char>(text[at]);
    if (lead < 0x80) return {lead, 1, CharacterClass::ascii};
    std::size_t const bytes = lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : 2;
    if (lead < 0xc2 || lead > 0xf4 || at + bytes > text.size()) return not_a_character;
    char32_t code = lead & (0x7fU >> bytes);
    for (std::size_t i = 1; i < bytes; ++i) {
        auto const next = static_cast<unsigned char>(text[at + i]);
        if ((next & 0xc0U) != 0x80U) return not_a_character;
        code = (code << 6U) | (next & 0x3fU);
    }
    constexpr std::array<char32_t, 5> lowest{0, 0, 0x80, 0x800, 0x10000};  // by length: anything lower is an overlong form
    if (code < lowest[bytes] || code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff)) return not_a_character;
    return {code, bytes, character_range(code).kind};
}

bool is_utf8(std::string_view text) {
    for (std::size_t at = 0; at < text.size();) {
        Character const character = character_at(text, at);
        if (character.bytes == 1 && character.kind != CharacterClass::ascii) return false;
        at += character.bytes;
    }
    return true;
}

std::optional<Character> first_character(std::string_view text, CharacterClass least) {
    for (std::size_t at = 0; at < text.size();) {
        Character const character = character_at(text, at);
        if (character.kind >= least) return character;
        at += character.bytes;
    }
    return std::nullopt;
}

std::string code_point(Character const& character) {
    std::array<char, 16> text{};
    std::snprintf(text.data(), text.size(), "U+%04X", static_cast<unsigned>(character.code));
    return text.data();
}

std::string character_advice(Character const& character) {
    return character_range(character.code).name + (" (" + code_point(character) + ")") + character_remedy(character.kind);
}

std::string ascii_lower(std::string_view text) {
    std::string result(text);
    for (char& c : result)
        if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    return result;
}

std::string_view without_outer_spaces(std::string_view text) {
    constexpr std::string_view spaces = " \t\r\n";
    text.remove_prefix(std::min(text.find_first_not_of(spaces), text.size()));
    return text.substr(0, text.find_last_not_of(spaces) + 1);
}

}  // namespace clusterd
