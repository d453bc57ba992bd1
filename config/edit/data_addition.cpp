// Adds a <data> to the text of a configuration.
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "config/edit/edits.hpp"
#include "config/types.hpp"

#include <algorithm>

namespace clusterd::editing {

Result<Edit> with_data(std::string const& xml, std::string const& group, Attributes const& attributes) {
    ElementText const root = outline_of(xml);
    auto const parent = std::ranges::find_if(
        root.children, [&group](ElementText const& each) { return each.tag == "group" && trim(each.value("name")) == group; });
    if (parent == root.children.end()) return Error{group + " is not in the configuration's text. Use 'clusterctl edit'"};
    Edit edit{.xml = xml, .added = {start_tag("data", attributes, true)}, .notes = {}, .group = group};
    auto const user = std::ranges::find_if(parent->children, [](ElementText const& each) {
        TypeInfo const* const type = find_type(each.tag);
        return type != nullptr && type->may_use_storage && !type->mounts;
    });
    if (trim(parent->value("order")) == "listed" && user != parent->children.end()) {
        std::size_t const blanks = xml.find_last_not_of(" \t\r\n", user->begin - 1) + 1;
        std::size_t const line = std::max(blanks, xml.rfind('\n', user->begin) + 1);
        edit.xml.insert(user->begin, edit.added.front() + (line > blanks ? "\n" : "") + xml.substr(line, user->begin - line));
        return edit;
    }
    TextEditor editor(xml);
    editor.append(*parent, edit.added);
    edit.xml = editor.result();
    return edit;
}

}  // namespace clusterd::editing
