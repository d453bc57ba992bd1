#include "clusterd/features/protect/machine/preparation_text.hpp"

#include "clusterd/core/model/text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace clusterd::applications {
namespace {

bool is_plain_word(std::string_view word) {
    return !word.empty() && !word.starts_with('-') &&
           word.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+-._@") == std::string_view::npos;
}

std::pair<std::string_view, std::string_view> first_word_and_rest(std::string_view line) {
    std::size_t const space = std::min(line.find(' '), line.size());
    return {line.substr(0, space), trim(line.substr(space))};
}

// Returns what is wrong with the line, or null.
char const* add_preparation_line(Preparation& found, std::string_view line) {
    using List = std::vector<std::string> Preparation::*;
    static std::map<std::string_view, List> const paths{
        {"data", &Preparation::data}, {"files", &Preparation::files}, {"unprotected", &Preparation::unprotected}};
    static std::map<std::string_view, List> const names{{"unit", &Preparation::units}, {"package", &Preparation::packages}};
    auto const [kind, text] = first_word_and_rest(line);
    if (text.empty() || std::ranges::any_of(line, [](unsigned char letter) { return letter < ' '; }))
        return "expected a word and a text, without control characters";
    if (paths.contains(kind)) {
        if (!text.starts_with('/')) return "expected an absolute path";
        (found.*paths.at(kind)).emplace_back(text);
    } else if (kind == "renames-to") {
        if (!text.starts_with('/') || found.data.empty()) return "expected an absolute path, after a line with data";
        found.renames.push_back({found.data.back(), std::string(text)});
    } else if (names.contains(kind)) {
        if (!is_plain_word(text)) return "expected a name";
        (found.*names.at(kind)).emplace_back(text);
    } else if (kind == "set" || kind == "tune") {
        auto const [name, words] = first_word_and_rest(text);
        if (!is_plain_word(name) || words.empty()) return "expected a name and a text";
        found.settings.push_back({fmt::format("{}{}", setting_prefix, name), std::string(words), kind == "set"});
    } else if (kind == "note" || kind == "refuse") {
        (kind == "note" ? found.notes : found.refusals).emplace_back(text);
    } else {
        return "begin with data, files, unprotected, renames-to, unit, package, set, tune, note or refuse";
    }
    return nullptr;
}

}  // namespace

Result<Preparation> parse_preparation(std::string_view text) {
    if (text.size() > longest_preparation) return Error{"line 1: the text has at most 256 KiB"};
    Preparation found;
    int number = 0;
    for (std::string_view const line : split_lines(text)) {
        ++number;
        if (trim(line).empty()) continue;
        if (char const* const mistake = add_preparation_line(found, line))
            return Error{fmt::format("line {}: {}", number, mistake)};
    }
    return found;
}

}  // namespace clusterd::applications
