#include "config/edit/finishing.hpp"

#include "clusterd/core/model/text.hpp"
#include "config/edit/xml_text.hpp"

namespace clusterd::editing {
namespace {

// An element without content if there is no such group.
ElementText element_of_group(std::string const& xml, std::string const& group) {
    for (ElementText& each : outline_of(xml).children)
        if (each.tag == "group" && trim(each.value("name")) == group) return std::move(each);
    return {};
}

}  // namespace

std::string without_finishing(std::string const& xml, std::string const& group) {
    TextEditor editor(xml);
    ElementText const element = element_of_group(xml, group);
    if (AttributeText const* const finishing = element.attribute("finish-connections")) editor.change(*finishing, "");
    return editor.result();
}

std::string without_warm_starts(std::string const& xml, std::string const& group) {
    TextEditor editor(xml);
    for (ElementText const& each : element_of_group(xml, group).children)
        if (each.tag == "service" && each.value("warm") == "yes") editor.change(*each.attribute("warm"), "");
    return editor.result();
}

std::string without_overlap(std::string const& xml, std::string const& group) {
    std::string const changed = without_finishing(xml, group);
    return changed == xml ? xml : without_warm_starts(changed, group);
}

}  // namespace clusterd::editing
