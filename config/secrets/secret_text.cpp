// See secret_text.hpp.
#include "config/secrets/secret_text.hpp"

#include "config/text/characters.hpp"
#include "config/text/encoding.hpp"

#include <algorithm>

namespace clusterd {
namespace {

// Quotes are removed only if they enclose the whole value, so that a password that merely contains one stays as it is.
std::string without_enclosing_quotes(std::string_view value) {
    if (!value.starts_with('"') && !value.starts_with('\'')) return std::string(value);
    char const quote = value.front();
    std::string inner;
    std::size_t at = 1;
    for (; at < value.size() && value[at] != quote; ++at) {
        bool const escape = quote == '"' && value[at] == '\\' && value.find_first_of("\"\\$`", at + 1) == at + 1;
        inner += value[escape ? ++at : at];
    }
    if (at == value.size()) return std::string(value);
    std::string_view const after = value.substr(at + 1);
    bool const comment = !after.starts_with('#') && without_outer_spaces(after).starts_with('#');
    return after.empty() || comment ? inner : std::string(value);
}

}  // namespace

Result<std::string> secret_text(std::string_view bytes) {
    if (std::string_view const wide = wide_encoding(bytes); !wide.empty())
        return Error{"is " + std::string(wide.substr(0, 6)) + "; save it as UTF-8"};
    if (bytes.starts_with("\xef\xbb\xbf")) bytes.remove_prefix(3);
    std::string text;
    for (char const c : bytes) {
        if (c == '\n' && text.ends_with('\r')) text.pop_back();
        text += c;
    }
    return text;
}

Result<std::vector<std::string>> secret_lines(std::string_view text) {
    if (text.find('\0') != std::string_view::npos) return Error{"contains a NUL byte; the file must be text"};
    std::vector<std::string> lines;
    while (!text.empty()) {
        std::size_t const end = std::min(text.find('\n'), text.size() - 1) + 1;
        std::string_view const line = without_outer_spaces(text.substr(0, end));
        if (!line.empty() && !line.starts_with('#')) lines.emplace_back(line);
        text.remove_prefix(end);
    }
    return lines;
}

Result<std::vector<std::string>> environment_of_lines(std::vector<std::string> const& lines) {
    std::vector<std::string> environment;
    for (std::string_view const line : lines) {
        if (line.starts_with(';')) continue;  // a comment in systemd's environment files
        std::size_t const equals = line.find('=');
        if (equals == std::string_view::npos || equals == 0) return Error{"has a line that isn't NAME=value"};
        std::string_view name = without_outer_spaces(line.substr(0, equals));
        if (name.starts_with("export ") || name.starts_with("export\t")) name = without_outer_spaces(name.substr(6));
        environment.push_back(std::string(name) + "=" + without_enclosing_quotes(without_outer_spaces(line.substr(equals + 1))));
    }
    return environment;
}

}  // namespace clusterd
