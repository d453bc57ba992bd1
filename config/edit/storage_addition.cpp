#include "config/edit/storage_addition.hpp"

#include "clusterd/core/model/text.hpp"
#include "config/edit/xml_text.hpp"
#include "config/types.hpp"

#include <algorithm>

namespace clusterd::editing {

Result<std::string> with_storage_lines(std::string const& xml, std::string const& group, std::vector<std::string> const& lines) {
    ElementText const root = outline_of(xml);
    auto const parent = std::ranges::find_if(
        root.children, [&group](ElementText const& each) { return each.tag == "group" && trim(each.value("name")) == group; });
    if (parent == root.children.end()) return Error{group + " is not in the configuration's text. Use 'clusterctl edit'"};
    auto const user = std::ranges::find_if(parent->children, [](ElementText const& each) {
        TypeInfo const* const type = find_type(each.tag);
        return type != nullptr && type->may_use_storage && !type->mounts;
    });
    if (trim(parent->value("order")) != "listed" || user == parent->children.end()) {
        TextEditor editor(xml);
        editor.append(*parent, lines);
        return editor.result();
    }
    std::size_t const blanks = xml.find_last_not_of(" \t\r\n", user->begin - 1) + 1;
    std::size_t const start = std::max(blanks, xml.rfind('\n', user->begin) + 1);
    std::string text;
    for (std::string const& line : lines) text += line + (start > blanks ? "\n" : "") + xml.substr(start, user->begin - start);
    return std::string(xml).insert(user->begin, text);
}

}  // namespace clusterd::editing
