#include "clusterd/features/setup/model/cutover/stages.hpp"

#include "clusterd/core/model/text.hpp"
#include "config/edit/xml_text.hpp"
#include "config/text/values.hpp"

#include <algorithm>

namespace clusterd::procedures {
namespace {

using editing::ElementText;

class StartOrder {
public:
    explicit StartOrder(Spec const& spec, GroupNames groups) : spec_(spec), pending_(std::move(groups)) {}

    void add_group(GroupSpec const& group) {
        if (pending_.erase(group.name) == 0) return;
        for (std::string const& name : split_blanks(group.after))
            for (GroupSpec const& earlier : spec_.groups)
                if (earlier.name == name) add_group(earlier);
        group_names.push_back(group.name);
        for (ResourceSpec const& resource : group.resources) add_resource(group, resource);
    }

    std::vector<std::string> group_names;
    std::vector<ResourceSpec> resources;

private:
    void add_resource(GroupSpec const& group, ResourceSpec const& resource) {
        if (!added_.insert(resource.name).second) return;
        add_dependencies(group, resource.depends);
        resources.push_back(resource);
    }

    void add_dependencies(GroupSpec const& group, Dependency const& dependency) {
        for (Dependency const& child : dependency.children) add_dependencies(group, child);
        for (ResourceSpec const& resource : group.resources)
            if (resource.name == dependency.name) add_resource(group, resource);
    }

    Spec const& spec_;
    GroupNames pending_;
    std::set<std::string> added_;
};

// An empty value removes the attribute. The value needs no escaping.
std::string with_group_attribute(std::string xml, std::string const& group, std::string const& name, std::string const& value) {
    ElementText const root = editing::outline_of(xml);
    for (ElementText const& element : root.children) {
        if (element.tag != "group" || element.value("name") != group) continue;
        std::string const text = value.empty() ? "" : " " + name + "=\"" + value + "\"";
        if (auto const* const old = element.attribute(name)) return xml.replace(old->begin, old->end - old->begin, text);
        return xml.insert(element.attributes.back().end, text);
    }
    return xml;
}

}  // namespace

std::string merged_configuration(std::string const& planned, std::string const& imported, bool imported_vote, bool shares_data) {
    ElementText const ours = editing::outline_of(planned);
    ElementText const theirs = editing::outline_of(imported);
    std::string xml = planned.substr(0, planned.find('>', ours.begin) + 1) + "\n";
    auto const copy = [&xml](std::string const& source, ElementText const& element) {
        xml += (element.tag == "group" ? "\n  " : "  ") + source.substr(element.begin, element.end - element.begin) + "\n";
    };
    for (ElementText const& element : ours.children) {
        bool const is_vote = element.tag == "quorum" || element.tag == "fence";
        if (element.tag == "node" || element.tag == "timing" || (is_vote && !imported_vote)) copy(planned, element);
    }
    for (ElementText const& element : theirs.children)
        if (element.tag != "node" && element.tag != "timing" && (element.tag != "quorum" || imported_vote)) copy(imported, element);
    xml += "</cluster>\n";
    for (ElementText const& element : theirs.children)
        if (shares_data && element.tag == "group") xml = with_group_attribute(xml, element.value("name"), "shares-data", "yes");
    return xml;
}

std::string with_only_groups(std::string const& xml, GroupNames const& groups) {
    editing::TextEditor editor(xml);
    ElementText const root = editing::outline_of(xml);
    for (ElementText const& element : root.children)
        if (element.tag == "group" && !groups.contains(element.value("name"))) editor.remove(element);
    return editor.result();
}

std::string with_owners(std::string const& xml, GroupOwners const& owners) {
    std::string result = xml;
    for (auto const& [group, node] : owners)
        result = with_group_attribute(with_group_attribute(result, group, "preferred", node), group, "failback", "");
    return result;
}

std::string without_hooks(std::string const& xml) {
    editing::TextEditor editor(xml);
    ElementText const root = editing::outline_of(xml);
    for (ElementText const& group : root.children) {
        // A group must not become empty.
        if (std::ranges::count(group.children, "ip-address", &ElementText::tag) == 0) continue;
        for (ElementText const& element : group.children)
            if (element.tag == "hook") editor.remove(element);
    }
    return editor.result();
}

GroupNames names_of_groups(Spec const& spec) {
    GroupNames names;
    for (GroupSpec const& group : spec.groups) names.insert(group.name);
    return names;
}

std::vector<GroupNames> handover_batches(Spec const& spec) {
    GroupNames related;
    for (GroupSpec const& group : spec.groups) {
        if (!group.follows_replica.empty()) return {names_of_groups(spec)};
        for (std::string const& name : split_blanks(group.after + " " + group.apart + " " + group.with))
            related.insert({group.name, name});
    }
    std::vector<GroupNames> batches;
    for (GroupSpec const& group : spec.groups)
        if (!related.contains(group.name)) batches.push_back({group.name});
    if (!related.empty()) batches.push_back(related);
    return batches;
}

std::vector<ResourceSpec> in_start_order(Spec const& spec, GroupNames const& groups) {
    StartOrder order(spec, groups);
    for (GroupSpec const& group : spec.groups) order.add_group(group);
    return std::move(order.resources);
}

std::vector<std::string> in_stop_order(Spec const& spec, GroupNames const& groups) {
    StartOrder order(spec, groups);
    for (GroupSpec const& group : spec.groups) order.add_group(group);
    return {order.group_names.rbegin(), order.group_names.rend()};
}

std::vector<std::string> virtual_addresses(ResourceSpec const& resource) {
    std::vector<std::string> addresses;
    if (resource.type != "ip-address") return addresses;
    for (std::string const& word : split_blanks(resource.attributes.at("address")))
        if (auto const address = parse_address(word.substr(0, word.find('/')))) addresses.push_back(format_address(*address));
    return addresses;
}

}  // namespace clusterd::procedures
