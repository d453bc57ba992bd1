// Adds a <data> to the text of a configuration, or changes its storage.
#include "clusterd/core/model/text.hpp"
#include "config/edit/edits.hpp"
#include "config/edit/finishing.hpp"
#include "config/edit/storage_addition.hpp"

#include <algorithm>

namespace clusterd::editing {

Result<Edit> with_data(std::string const& xml, std::string const& group, Attributes const& attributes) {
    std::vector<std::string> const lines{start_tag("data", attributes, true)};
    auto const changed = with_storage_lines(without_overlap(xml, group), group, lines);
    if (!changed) return changed.failure();
    return Edit{.xml = *changed, .added = lines, .notes = {}, .group = group};
}

Result<std::string> with_data_on(std::string const& xml, std::string const& data, std::string const& filesystem) {
    auto const name_in = [](ElementText const& each) { return std::string(trim(each.value("name"))); };
    for (ElementText const& group : outline_of(xml).children) {
        auto const element = std::ranges::find(group.children, data, name_in);
        if (element == group.children.end() || element->tag != "data" || element->attribute("storage") == nullptr) continue;
        TextEditor editor(xml);
        editor.change(*element->attribute("storage"), filesystem);
        if (AttributeText const* const loss = element->attribute("max-loss")) editor.change(*loss, "");
        std::string const changed = editor.result();
        if (trim(group.value("order")) != "listed" || std::ranges::find(group.children, filesystem, name_in) < element)
            return changed;
        TextEditor remover(xml);
        remover.remove(*element);
        std::size_t const end = changed.size() - (xml.size() - element->end);
        return with_storage_lines(remover.result(), name_in(group), {changed.substr(element->begin, end - element->begin)});
    }
    return Error{data + " is not in the configuration's text. Use 'clusterctl edit'"};
}

}  // namespace clusterd::editing
