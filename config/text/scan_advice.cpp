// See scan_advice.hpp.
#include "config/text/scan_advice.hpp"

#include "config/text/characters.hpp"

#include <algorithm>

namespace clusterd {

std::optional<std::string> foreign_comment(std::string_view rest) {
    for (std::string_view const sign : {"#", "//", "/*", ";"})
        if (rest.starts_with(sign)) return std::string(sign) + " does not start a comment in XML; use <!-- and -->";
    return std::nullopt;
}

std::optional<std::string> odd_character_in_tag(std::string_view rest) {
    std::string_view const word = rest.substr(0, rest.find_first_of(" \t\r\n=<>/\"'"));
    if (word.starts_with("xmlns:") || word.starts_with("xsi:")) return std::nullopt;  // these names are free, and are ignored
    auto const odd = first_character(word, CharacterClass::other);
    if (!odd) return std::nullopt;
    return "contains " + character_advice(*odd);
}

std::optional<std::string> typographic_closing_quote(std::string_view value) {
    for (std::size_t at = 0; at < value.size() && value[at] != '\n';) {
        Character const character = character_at(value, at);
        at += character.bytes;
        std::string_view const next = without_outer_spaces(value.substr(at));
        bool const ends_tag = next.starts_with("/>") || next.starts_with('>');
        if (character.kind == CharacterClass::quote && (ends_tag || next.ends_with('=')))
            return "ends in " + character_advice(character);
    }
    return std::nullopt;
}

bool ended_by_inner_quote(std::string_view value, std::string_view rest) {
    bool const apart = rest.find_first_of(" \t\r\n") == 0;
    rest.remove_prefix(std::min(rest.find_first_not_of(" \t\r\n"), rest.size()));
    if (rest.empty() || rest.starts_with('>') || rest.starts_with("/>") || rest.starts_with('<')) return false;
    // Another attribute follows, even if the space before it is missing.
    std::size_t const name_end = rest.find_first_of(" \t\r\n=<>\"'");
    std::size_t const equals = rest.find_first_not_of(" \t\r\n", name_end);
    if (equals != std::string_view::npos && rest[equals] == '=') {
        if (apart || rest.find_first_of("\"'", equals) == equals + 1) return false;
    }
    std::string_view const line = rest.substr(0, rest.find_first_of("\n<"));
    bool const another_quote = line.find_first_of("\"'") != std::string_view::npos;
    bool const cut_off = value.ends_with(' ') || value.ends_with('=') || value.ends_with('\\');
    return another_quote && (cut_off || (!apart && !rest.starts_with(',') && !rest.starts_with(';')));
}

}  // namespace clusterd
