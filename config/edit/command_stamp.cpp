#include "config/edit/command_stamp.hpp"

#include "clusterd/core/model/text.hpp"
#include "config/edit/xml_text.hpp"
#include "config/parse.hpp"

#include <fmt/format.h>

#include <map>
#include <set>

namespace clusterd::editing {
namespace {

// Between them stand two digests: that of the last text without a stamp, and that of the stamped text.
constexpr std::string_view stamp_begin = "<!-- Changed by commands (",
                           stamp_end = "). Keep this line: it tells 'apply' which changes you have seen. -->";
constexpr std::string_view stamp_indentation = "  ";
constexpr std::size_t stamp_digest_length = 8, stamp_length = 2 * stamp_digest_length;

std::string stamp_digest(std::string_view text) {
    std::uint32_t hash = 2166136261U;  // FNV-1a
    for (char const character : text) hash = (hash ^ static_cast<unsigned char>(character)) * 16777619U;
    return fmt::format("{:08x}", hash);
}

std::size_t find_stamp(std::string_view xml) {
    std::size_t const at = xml.find(stamp_begin);
    if (at == std::string_view::npos) return at;
    std::string_view const rest = xml.substr(at + stamp_begin.size());
    bool const is_whole =
        rest.find_first_not_of("0123456789abcdef") == stamp_length && rest.substr(stamp_length).starts_with(stamp_end);
    return is_whole ? at : std::string_view::npos;
}

// Each value under the subject for people, and the place within it.
using WrittenValues = std::map<std::pair<std::string, std::string>, std::string>;

void collect_values(ElementText const& parent, std::string const& subject, std::string const& place, WrittenValues& values) {
    std::map<std::string, int> unnamed;
    for (ElementText const& child : parent.children) {
        std::string const name(trim(child.value("name")));
        std::string const label = name.empty() ? "<" + child.tag + ">" : fmt::format("the {} {}", child.tag, name);
        std::string const& about = subject.empty() ? label : subject;
        std::string const own = fmt::format("{}/{} {}", place, label, name.empty() ? ++unnamed[child.tag] : 0);
        values[{about, own}] = child.tag;
        for (AttributeText const& attribute : child.attributes) values[{about, own + "@" + attribute.name}] = attribute.value;
        collect_values(child, about, own, values);
    }
}

WrittenValues written_values(std::string_view xml) {
    WrittenValues values;
    collect_values(outline_of(xml), {}, {}, values);
    return values;
}

}  // namespace

std::string stamp_of(std::string_view xml) {
    std::size_t const at = find_stamp(xml);
    return at == std::string_view::npos ? std::string() : std::string(xml.substr(at + stamp_begin.size(), stamp_length));
}

std::string without_stamp(std::string_view xml) {
    std::size_t const at = find_stamp(xml);
    if (at == std::string_view::npos) return std::string(xml);
    std::string_view before = xml.substr(0, at), after = xml.substr(at + stamp_begin.size() + stamp_length + stamp_end.size());
    if (before.ends_with(stamp_indentation)) before.remove_suffix(stamp_indentation.size());
    after.remove_prefix(after.starts_with("\r\n") ? 2 : after.starts_with('\n') ? 1 : 0);
    return std::string(before).append(after);
}

std::string with_stamp(std::string_view edited, std::string_view active) {
    std::string text = without_stamp(edited);
    if (text == without_stamp(active)) return std::string(active);
    std::string const earlier = stamp_of(active), own = stamp_digest(text);
    std::string const origin = earlier.empty() ? stamp_digest(active) : earlier.substr(0, stamp_digest_length);
    std::size_t const closing = text.rfind("</cluster");
    std::string const line = fmt::format("{}{}{}{}{}{}", stamp_indentation, stamp_begin, origin, own, stamp_end,
                                         text.find("\r\n") == std::string::npos ? "\n" : "\r\n");
    bool const ends_there = closing != std::string::npos && text.find("-->", closing) >= text.find("<!--", closing);
    if (own != origin && ends_there && text.size() + line.size() <= config_max_bytes) text.insert(closing, line);
    return text;
}

std::vector<std::string> undone_changes(std::string_view ancestor, std::string_view active, std::string_view file) {
    WrittenValues const was = written_values(ancestor), is = written_values(active), wanted = written_values(file);
    auto const value_in = [](WrittenValues const& values, WrittenValues::key_type const& key) {
        auto const found = values.find(key);
        return found == values.end() ? std::string() : found->second;
    };
    std::set<std::string> subjects;
    for (WrittenValues const* const values : {&was, &is})
        for (auto const& [key, value] : *values)
            if (value_in(was, key) != value_in(is, key) && value_in(wanted, key) != value_in(is, key)) subjects.insert(key.first);
    return {subjects.begin(), subjects.end()};
}

}  // namespace clusterd::editing
