// See reference_page.hpp.
#include "tests/unit/config/reference_page.hpp"

#include "clusterd/core/model/text.hpp"

#include <fmt/format.h>
#include <boost/algorithm/string/predicate.hpp>

#include <algorithm>
#include <cctype>

namespace clusterd::test {
namespace {

// Text from a descriptor as Markdown: <tags> become code, and characters that Markdown would interpret are escaped.
std::string as_markdown(std::string_view plain) {
    std::string text;
    bool in_tag = false;
    for (std::size_t i = 0; i < plain.size(); ++i) {
        char const c = plain[i];
        bool const opens_tag = c == '<' && !in_tag && plain.find('>', i) != std::string_view::npos;
        if (opens_tag) text += '`';
        in_tag = in_tag || opens_tag;
        if (c == '|' || (!in_tag && (c == '\\' || c == '*'))) text += '\\';
        text += c;
        if (c != '>' || !in_tag) continue;
        text += '`';
        in_tag = false;
    }
    return text;
}

// 0 if the line is not a heading.
std::size_t heading_depth(std::string const& line) {
    std::size_t const hashes = line.find_first_not_of('#');
    return hashes != std::string::npos && line[hashes] == ' ' ? hashes : 0;
}

}  // namespace

ReferencePage::ReferencePage(std::string const& text) {
    append(text);
}

std::string ReferencePage::text() const {
    std::string text;
    for (std::string const& line : lines_) text += line + "\n";
    return text;
}

bool ReferencePage::has_section(std::string const& heading) const {
    return std::find(lines_.begin(), lines_.end(), heading) != lines_.end();
}

void ReferencePage::append(std::string const& text) {
    for (std::string_view const line : split_lines(text)) lines_.emplace_back(line);
}

bool ReferencePage::replace_table(std::string const& heading, std::string const& table, int skip) {
    auto line = std::find(lines_.begin(), lines_.end(), heading);
    if (line == lines_.end()) return false;
    std::string const first_cell = table.substr(0, table.find('|', 1) + 1);
    bool in_code = false;
    for (++line; line != lines_.end(); ++line) {
        if (line->starts_with("```")) in_code = !in_code;
        if (in_code) continue;
        std::size_t const depth = heading_depth(*line);
        if (depth != 0 && depth <= heading_depth(heading)) return false;
        if (!boost::istarts_with(*line, first_cell) || skip-- > 0) continue;
        auto const end = std::find_if(line, lines_.end(), [](std::string const& row) { return !row.starts_with('|'); });
        ReferencePage const rows(table);
        lines_.insert(lines_.erase(line, end), rows.lines_.begin(), rows.lines_.end());
        return true;
    }
    return false;
}

std::string attribute_table_text(std::vector<Attribute> const& attributes, TableOf subject) {
    std::string text = subject == TableOf::resource
                           ? "| Attribute | Default | Allowed values | A change restarts it | Meaning |\n|---|---|---|---|---|\n"
                           : "| Attribute | Default | Allowed values | Meaning |\n|---|---|---|---|\n";
    for (Attribute const& attribute : attributes) {
        if (attribute.description.empty()) continue;
        std::string value = attribute.required ? "required" : "";
        if (!attribute.default_value.empty()) value = fmt::format("`{}`", attribute.default_value);
        char const* const restarts = attribute.on_change == OnChange::restart ? " yes |" : " no |";
        text += fmt::format("| `{}` | {} | {} |{} {} |\n", attribute.name, value, as_markdown(allowed_text(attribute)),
                            subject == TableOf::resource ? restarts : "", as_markdown(attribute.description));
    }
    return text;
}

std::string type_table_text() {
    std::string text = "| Type | Description |\n|---|---|\n";
    for (TypeInfo const& type : resource_types())
        text += fmt::format("| [`{0}`](types/{0}.md) | {1} |\n", type.name, as_markdown(type.description));
    return text;
}

std::string first_section_text(std::string const& heading, TypeInfo const& type) {
    std::string sentence = as_markdown(type.description) + ".";
    sentence[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(sentence[0])));
    return fmt::format("{}\n\n{}\n\n{}\n```xml\n{}\n```\n", heading, sentence, attribute_table_text(type.attributes), type.example);
}

}  // namespace clusterd::test
