#include "config/edit/dependencies.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "config/attributes.hpp"

#include <algorithm>

namespace clusterd::editing {
namespace {

ElementText const* element_called(ElementText const& parent, std::string const& name) {
    auto const child =
        std::ranges::find_if(parent.children, [&name](auto const& each) { return trim(each.value("name")) == name; });
    return child == parent.children.end() ? nullptr : &*child;
}

}  // namespace

void add_dependencies(TextEditor& editor, ElementText const& resource, std::string const& names) {
    AttributeText const* const depends = resource.attribute("depends");
    if (depends == nullptr) return editor.add(resource, "depends", names);
    std::string const before = depends->value.find(" or ") == std::string::npos ? depends->value : "(" + depends->value + ")";
    editor.change(*depends, std::string(trim(before + " " + names)));
}

std::string with_dependencies_where(std::string const& xml, GroupSpec const& group, Needs const& needs) {
    ElementText const root = outline_of(xml);
    ElementText const* const element = element_called(root, group.name);
    if (element == nullptr || trim(element->value("order")) == "listed") return xml;
    TextEditor editor(xml);
    GroupSpec edited = group;
    for (ResourceSpec& dependent : edited.resources) {
        std::string added;
        for (ResourceSpec const& needed : group.resources) {
            if (!needs(dependent, needed) || with_dependencies(edited, dependent.name).contains(needed.name) ||
                with_dependencies(edited, needed.name).contains(dependent.name))
                continue;
            added += " " + needed.name;
            dependent.depends = {.name = {}, .children = {dependent.depends, {Dependency::Kind::name, needed.name, {}}}};
        }
        ElementText const* const written = element_called(*element, dependent.name);
        if (!added.empty() && written != nullptr) add_dependencies(editor, *written, added.substr(1));
    }
    return editor.result();
}

std::vector<std::string> server_units_of(ResourceSpec const& resource) {
    if (resource.type == "print-queue") return {"cups.service"};
    if (resource.type != "file-share") return {};
    clusterd::Attributes const given(resource.attributes);
    if (given.text("protocol") == "smb") return {"smbd.service", "smb.service"};
    if (given.text("server") == "kernel") return {"nfs-server.service", "nfs-kernel-server.service"};
    return {"nfs-ganesha.service"};
}

bool is_server_of(ResourceSpec const& service, ResourceSpec const& resource) {
    return service.type == "service" &&
           std::ranges::count(server_units_of(resource), clusterd::Attributes(service.attributes).text("unit")) > 0;
}

}  // namespace clusterd::editing
