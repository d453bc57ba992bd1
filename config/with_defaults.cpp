// See with_defaults.hpp.
#include "config/with_defaults.hpp"

#include "config/parse.hpp"
#include "config/text/values.hpp"
#include "config/text/xml_escape.hpp"
#include "config/types.hpp"

#include <tinyxml2.h>

#include <algorithm>
#include <map>
#include <span>

namespace clusterd {
namespace {

struct ShownAttribute {
    std::string name, value;
    std::string origin;  // Empty if the file has the attribute. Otherwise it names the default, such as "process ready".
};

struct ShownElement {
    std::string name;
    std::vector<ShownAttribute> attributes;
    std::vector<ShownElement> children;

    std::string value_of(std::string_view attribute) const {
        for (ShownAttribute const& each : attributes)
            if (each.name == attribute) return each.value;
        return {};
    }
    void add_default(std::string_view attribute, std::string value) {
        if (value.empty() || std::ranges::any_of(attributes, [&](auto const& each) { return each.name == attribute; })) return;
        std::string origin = name + " " + value_of("type") + " " + value_of("protocol") + " " + std::string(attribute);
        attributes.push_back({std::string(attribute), std::move(value), std::move(origin)});
    }
    void add_defaults(std::vector<Attribute> const& rows) {
        for (Attribute const& row : rows) add_default(row.name, std::string(row.default_value));
    }
    void add_child_if_missing(std::string const& child, std::string_view before) {
        if (std::ranges::any_of(children, [&](auto const& each) { return each.name == child; })) return;
        children.insert(std::ranges::find(children, before, &ShownElement::name), {child, {}, {}});
    }
};

enum class DefaultPlace : std::uint8_t { attribute, comment, nowhere };
using DefaultPlaces = std::map<std::string, DefaultPlace>;  // by origin

ShownElement shown_element(tinyxml2::XMLElement const& source) {
    ShownElement shown{source.Name(), {}, {}};
    for (auto const* attribute = source.FirstAttribute(); attribute != nullptr; attribute = attribute->Next())
        shown.attributes.push_back({attribute->Name(), attribute->Value(), {}});
    for (auto const* child = source.FirstChildElement(); child != nullptr; child = child->NextSiblingElement())
        shown.children.push_back(shown_element(*child));
    return shown;
}

std::string dependency_expression(Dependency const& dependency) {
    std::string text = dependency.name;
    for (Dependency const& child : dependency.children) {
        if (!text.empty()) text += dependency.kind == Dependency::Kind::any ? " or " : " and ";
        text += child.kind == Dependency::Kind::name ? child.name : "(" + dependency_expression(child) + ")";
    }
    return text;
}

class DefaultFiller {
public:
    explicit DefaultFiller(Spec const& spec) : spec_(spec) {
        for (GroupSpec const& group : spec.groups)
            for (ResourceSpec const& resource : group.resources) resources_[resource.name] = &resource;
    }

    void fill(ShownElement& shown, std::string_view parent) {
        if (parent == "group" && find_type(shown.name) != nullptr) {
            fill_resource(shown);
        } else {
            for (ElementInfo const& info : elements())
                if (info.name == shown.name) shown.add_defaults(info.attributes);
            fill_computed(shown);
        }
        for (ShownAttribute const& attribute : shown.attributes)
            if (!attribute.origin.empty()) places[attribute.origin] = DefaultPlace::nowhere;
        for (ShownElement& child : shown.children) fill(child, shown.name);
    }

    DefaultPlaces places;

private:
    void fill_resource(ShownElement& shown) const {
        auto const resource = resources_.find(shown.value_of("name"));
        if (resource != resources_.end()) shown.add_default("depends", dependency_expression(resource->second->depends));
        if (TypeInfo const* const type = find_type(shown.name)) shown.add_defaults(type->attributes);
        shown.add_defaults(element("resource").attributes);
        shown.add_child_if_missing("restart", {});
    }

    // Defaults that are not in the element's own table.
    void fill_computed(ShownElement& shown) const {
        if (shown.name == "cluster") shown.add_child_if_missing("timing", "group");
        if (shown.name == "watchdog") shown.add_default("timeout", format_duration(spec_.watchdog.timeout));
        if (TypeInfo const* const agent = shown.name == "health" ? find_agent(shown.value_of("type")) : nullptr)
            shown.add_defaults(agent->attributes);
        if (shown.name != "timing") return;
        shown.add_default("heartbeat", format_duration(spec_.timing.heartbeat));
        shown.add_default("suspect", format_duration(spec_.timing.suspect));
        shown.add_default("permit", format_duration(spec_.timing.permit));
        shown.add_default("kill", format_duration(spec_.timing.kill));
    }

    Spec const& spec_;
    std::map<std::string, ResourceSpec const*> resources_;
};

std::string attribute_markup(ShownAttribute const& attribute) {
    return " " + attribute.name + "=\"" + xml_escaped(attribute.value, "\t\n\r") + '"';
}

void append_markup(std::string& out, ShownElement const& shown, DefaultPlaces const& places, std::size_t depth) {
    constexpr std::size_t width = 100;
    std::string const indent(2 * depth, ' ');
    std::string line = indent + "<" + shown.name, comment;
    std::size_t const hanging = line.size();
    for (ShownAttribute const& attribute : shown.attributes) {
        std::string const markup = attribute_markup(attribute);
        DefaultPlace const place = attribute.origin.empty() ? DefaultPlace::attribute : places.at(attribute.origin);
        if (place == DefaultPlace::comment) comment += markup;
        if (place != DefaultPlace::attribute) continue;
        if (line.size() > hanging && line.size() + markup.size() > width) {
            out += line + '\n';
            line.assign(hanging, ' ');
        }
        line += markup;
    }
    out += line + (shown.children.empty() ? "/>\n" : ">\n");
    if (!comment.empty() && comment.find("--") == std::string::npos)
        out += indent + "  <!-- implicit defaults:" + comment + " -->\n";
    for (ShownElement const& child : shown.children) append_markup(out, child, places, depth + 1);
    if (!shown.children.empty()) out += indent + "</" + shown.name + ">\n";
}

std::string document_markup(ShownElement const& root, DefaultPlaces const& places) {
    std::string out;
    append_markup(out, root, places, 0);
    return out;
}

// Tries the defaults as attributes, and halves the list until those that cannot be written out are found. The parser is the judge,
// so none of its rules is repeated here.
void place_defaults(std::span<std::string const> origins, DefaultPlaces& places, ShownElement const& root,
                    ParseResult const& original) {
    DefaultPlaces tried = places;
    for (std::string const& origin : origins) tried[origin] = DefaultPlace::attribute;
    std::string const markup = document_markup(root, tried);
    ParseResult const result = markup.size() > config_max_bytes ? original : parse_config(markup, "", Standing::counts);
    if (result.spec == original.spec && result.telling == original.telling) {
        places = std::move(tried);
    } else if (origins.size() > 1) {
        place_defaults(origins.first(origins.size() / 2), places, root, original);
        place_defaults(origins.subspan(origins.size() / 2), places, root, original);
    } else if (result.spec && !origins.empty()) {
        places[origins.front()] = DefaultPlace::comment;
    }
}

}  // namespace

std::string with_defaults(std::string_view xml) {
    ParseResult const original = parse_config(xml, "", Standing::counts);
    tinyxml2::XMLDocument document;
    if (!original.spec || document.Parse(xml.data(), xml.size()) != tinyxml2::XML_SUCCESS) return std::string(xml);
    ShownElement root = shown_element(*document.RootElement());
    DefaultFiller filler(*original.spec);
    filler.fill(root, {});
    std::vector<std::string> origins;
    for (auto const& [origin, place] : filler.places) origins.push_back(origin);
    place_defaults(origins, filler.places, root, original);
    return document_markup(root, filler.places);
}

}  // namespace clusterd
