#include "clusterd/programs/clusterctl/protect/conversion.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/core/model/warm.hpp"
#include "config/edit/xml_text.hpp"
#include "config/resource_types/data.hpp"

#include <algorithm>

namespace clusterd::tool::protect {
namespace {

// An element without content if there is none.
editing::ElementText child_called(editing::ElementText const& parent, std::string const& name) {
    auto const child =
        std::ranges::find_if(parent.children, [&name](auto const& each) { return trim(each.value("name")) == name; });
    return child == parent.children.end() ? editing::ElementText() : *child;
}

}  // namespace

std::string without_finishing(std::string const& xml, applications::Plan& plan) {
    editing::ElementText const group = child_called(editing::outline_of(xml), plan.group);
    editing::AttributeText const* const finishing = group.attribute("finish-connections");
    if (finishing == nullptr || (plan.data.empty() && plan.databases.empty() && plan.timers.empty())) return xml;
    plan.notes.emplace_back("Open connections will no longer finish on the old node after a move.");
    editing::TextEditor editor(xml);
    editor.change(*finishing, "");
    return editor.result();
}

std::string with_database_dependencies(std::string const& xml, Spec const& spec, std::string const& name) {
    GroupSpec const& group = *find_group(spec, name);
    editing::ElementText const element = child_called(editing::outline_of(xml), name);
    if (trim(element.value("order")) == "listed") return xml;
    editing::TextEditor editor(xml);
    for (ResourceSpec const& service : group.resources) {
        if (service.type != "service" || is_warm(service)) continue;
        std::string added;
        for (ResourceSpec const& database : group.resources)
            if (database.traits.replicated && !with_dependents(group, database.name).contains(service.name) &&
                !with_dependents(group, service.name).contains(database.name))
                added += " " + database.name;
        editing::ElementText const written = child_called(element, service.name);
        if (added.empty() || written.tag.empty()) continue;
        if (editing::AttributeText const* const depends = written.attribute("depends"))
            editor.change(*depends,
                          (depends->value.find(" or ") == std::string::npos ? depends->value : "(" + depends->value + ")") + added);
        else
            editor.add(written, "depends", added.substr(1));
    }
    return editor.result();
}

}  // namespace clusterd::tool::protect
