#include "config/additions.hpp"

#include "config/builder/problems.hpp"
#include "config/text/interfaces.hpp"
#include "config/text/values.hpp"
#include "config/types.hpp"

#include <tinyxml2.h>
#include <algorithm>
#include <set>

namespace clusterd {
namespace {

bool is_value_of_second_release(std::string_view tag, std::string_view name, std::string_view value) {
    if (name == "profile") return value == "ultra";
    if (name == "unit") return !value.ends_with(".service");
    if (name == "type") return tag == "filesystem" && value != "ext4" && value != "xfs";
    if (name == "address" || name == "gateway") {
        if (split_blanks(value).size() > 1 && (name == "gateway" || value.find('/') != std::string_view::npos)) return true;
    }
    if (name == "interface") return !per_node_interfaces(value).empty();
    if (auto const prefix = parse_address_prefix(value); name == "address" && prefix) return is_link_local(prefix->address);
    if (name != "export-id") return false;
    auto const number = parse_integer(value);
    return number && *number == 0;
}

// An attribute that the first release requires of the element, and that is optional now. It may be null.
char const* formerly_required(tinyxml2::XMLElement const& element) {
    std::string_view const tag = element.Name();
    if (tag == "network-name") return "key-file";
    bool const needs_interface =
        tag == "network" || tag == "ip-address" || (tag == "route" && element.Attribute("gateway") == nullptr);
    return needs_interface ? "interface" : nullptr;
}

std::vector<tinyxml2::XMLElement const*> elements_within(tinyxml2::XMLElement const& parent) {
    std::vector<tinyxml2::XMLElement const*> children;
    for (auto const* child = parent.FirstChildElement(); child != nullptr; child = child->NextSiblingElement())
        children.push_back(child);
    return children;
}

// The first release needs a node on which all resources of a group are possible.
bool has_resources_for_each_node(tinyxml2::XMLElement const& group) {
    std::set<std::string> only_nodes;
    for (auto const* resource : elements_within(group)) {
        char const* const possible = resource->Attribute("possible");
        auto const words = split_blanks(possible != nullptr ? possible : "");
        if (std::set<std::string>(words.begin(), words.end()).size() == 1) only_nodes.insert(words.front());
    }
    return only_nodes.size() > 1;
}

bool has_replicated_resource(tinyxml2::XMLElement const& group) {
    return std::ranges::any_of(elements_within(group), [](tinyxml2::XMLElement const* each) {
        TypeInfo const* const type = find_type(each->Name());
        return (type != nullptr && type->traits.replicated) || each->Attribute("promotable", "yes") != nullptr;
    });
}

struct DescribedElement {
    Release since = this_release;  // This is also the answer for what has no descriptor.
    std::vector<std::vector<Attribute> const*> tables = {};

    Release release_of(std::string_view attribute) const {
        for (auto const* const table : tables)
            if (auto const row = std::ranges::find(*table, attribute, &Attribute::name); row != table->end()) return row->since;
        return this_release;
    }
};

DescribedElement described_element(tinyxml2::XMLElement const& given) {
    std::string_view const tag = given.Name();
    char const* const check = tag == "health" ? given.Attribute("type") : nullptr;
    if (TypeInfo const* const type = check != nullptr ? find_agent(check) : find_type(tag))
        return {type->since, {&type->attributes, &element(check != nullptr ? "health" : "resource").attributes}};
    auto const info = std::ranges::find(elements(), tag, &ElementInfo::name);
    return check == nullptr && info != elements().end() ? DescribedElement{info->since, {&info->attributes}} : DescribedElement();
}

class AdditionSearch {
public:
    void search(tinyxml2::XMLElement const& element) {
        std::string const tag = element.Name();
        char const* const check = tag == "health" ? element.Attribute("type") : nullptr;
        std::string const place =
            "<" + tag + (check != nullptr ? " type=" + quoted(check) : "") + "> in line " + std::to_string(element.GetLineNum());
        DescribedElement const described = described_element(element);
        note(described.since, place);
        for (auto const* attribute = element.FirstAttribute(); attribute != nullptr; attribute = attribute->Next()) {
            std::string const name = attribute->Name();
            if (name.find(':') != std::string::npos) continue;
            note(described.release_of(name), "the attribute '" + name + "' of " + place);
            note(release_of_value(tag, name, attribute->Value()), name + "=" + quoted(attribute->Value()) + " of " + place);
        }
        if (char const* const name = formerly_required(element); name != nullptr && element.Attribute(name) == nullptr)
            note(Release::v0_2, place + " without the attribute '" + name + "'");
        if (tag == "group" && has_resources_for_each_node(element))
            note(Release::v0_2, place + " with different addresses for each node");
        for (auto const* child : elements_within(element)) {
            search_combinations(element, *child);
            search(*child);
        }
    }

    std::map<Release, std::string> found;

private:
    void search_combinations(tinyxml2::XMLElement const& parent, tinyxml2::XMLElement const& child) {
        std::string_view const outer = parent.Name(), inner = child.Name();
        std::string const line = " in line " + std::to_string(child.GetLineNum());
        if (outer == "group" && inner == "health") note(Release::v0_2, "<health> directly in a <group>" + line);
        if (outer == "service" && inner == "health" && child.Attribute("type", "process") != nullptr)
            note(Release::v0_4, "a check of the processes of a <service>" + line);
        if (inner == "mirror" && has_replicated_resource(parent))
            note(Release::v0_4, "a <mirror> beside a replicated resource" + line);
    }

    void note(Release release, std::string const& addition) {
        if (release != Release::v0_1) found.try_emplace(release, addition);
    }
};

}  // namespace

Release release_of_value(std::string_view tag, std::string_view attribute, std::string_view value) {
    if (tag == "cluster" && attribute == "defaults" && value == "0.7") return Release::v0_7;
    if (tag == "data" && attribute == "path" && value.find(' ') != std::string_view::npos) return Release::v0_5;
    return is_value_of_second_release(tag, attribute, value) ? Release::v0_2 : Release::v0_1;
}

std::map<Release, std::string> additions_in(std::string const& xml) {
    tinyxml2::XMLDocument document;
    document.Parse(xml.data(), xml.size());
    AdditionSearch search;
    if (document.RootElement() != nullptr) search.search(*document.RootElement());
    return search.found;
}

std::optional<std::string> addition_after(Release release, std::string const& xml) {
    auto const additions = additions_in(xml);
    auto const later = additions.upper_bound(release);
    return later != additions.end() ? std::optional(later->second) : std::nullopt;
}

}  // namespace clusterd
