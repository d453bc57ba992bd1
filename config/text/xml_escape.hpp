// Writes any text as the value of an XML attribute. Pure.
#pragma once

#include <string>
#include <string_view>

namespace clusterd {

// Replaces &, <, the enclosing quote and the ASCII characters in `also` with references. The result has no quotes around it.
inline std::string xml_escaped(std::string_view value, std::string_view also, char quote = '"') {
    constexpr std::string_view named = "&<>\"'";
    constexpr char const* names[] = {"&amp;", "&lt;", "&gt;", "&quot;", "&apos;"};
    std::string text;
    for (char const c : value) {
        if (c != '&' && c != '<' && c != quote && also.find(c) == std::string_view::npos)
            text += c;
        else if (std::size_t const index = named.find(c); index != std::string_view::npos)
            text += names[index];
        else
            text += "&#" + std::to_string(static_cast<unsigned char>(c)) + ";";
    }
    return text;
}

}  // namespace clusterd
