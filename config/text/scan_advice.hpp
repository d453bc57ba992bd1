// Names the likely cause where a file is not well-formed XML. Used by scan.cpp only.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace clusterd {

// `rest` starts at text between tags.
std::optional<std::string> foreign_comment(std::string_view rest);

// `rest` starts inside a tag, at a name or where a quote or another sign was expected.
std::optional<std::string> odd_character_in_tag(std::string_view rest);

// A value that runs on because it was "closed" with a typographic quote.
std::optional<std::string> typographic_closing_quote(std::string_view value);

// Whether `value` seems to be cut short by a quote inside it. `rest` follows that quote.
bool ended_by_inner_quote(std::string_view value, std::string_view rest);

}  // namespace clusterd
