// Converts a configuration file to UTF-8 with iconv(3). The encoding is taken from the byte order mark, else from the pattern of
// zero bytes, else from the XML declaration. Inside config/ only.
#pragma once

#include "config/parse.hpp"

namespace clusterd {

struct DecodedText {
    std::string text;  // with the same line numbers; an XML declaration is at its start and names UTF-8
    std::optional<Problem> problem;
};
DecodedText decode_config(std::string_view bytes);

// "UTF-16LE", "UTF-32BE" and so on if the text starts like one of those, else empty.
std::string_view wide_encoding(std::string_view bytes);

}  // namespace clusterd
