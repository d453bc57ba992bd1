// Parses the contents of password, header and environment files. clusterd/platform/os/secret_file.hpp reads them and limits them to
// 64 KiB. Pure. An error continues the file's name, and never repeats its contents.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

// The text without a UTF-8 byte order mark, and with LF in place of CRLF. UTF-16 and UTF-32 are refused.
Result<std::string> secret_text(std::string_view bytes);

// The lines of the text without the spaces around them. Empty lines and lines that start with # are left out.
Result<std::vector<std::string>> secret_lines(std::string_view text);

// NAME=value for each variable that the lines set. `export` before a name, spaces around the = and quotes around a value are
// removed. Nothing is expanded, and a backslash is an ordinary character except in double quotes.
Result<std::vector<std::string>> environment_of_lines(std::vector<std::string> const& lines);

}  // namespace clusterd
