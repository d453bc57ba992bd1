#include "config/additions.hpp"

#include "config/builder/problems.hpp"
#include "config/types.hpp"

#include <tinyxml2.h>
#include <algorithm>

namespace clusterd {
namespace {

struct DescribedElement {
    Release since = oldest_peer;
    std::vector<std::vector<Attribute> const*> tables = {};
};

DescribedElement described_element(std::string_view tag, char const* check) {
    if (TypeInfo const* const type = check != nullptr ? find_agent(check) : find_type(tag))
        return {type->since, {&type->attributes, &element(check != nullptr ? "health" : "resource").attributes}};
    auto const info = std::ranges::find(elements(), tag, &ElementInfo::name);
    return info != elements().end() ? DescribedElement{info->since, {&info->attributes}} : DescribedElement();
}

std::optional<std::string> addition_within(tinyxml2::XMLElement const& given, Release release) {
    std::string const tag = given.Name();
    char const* const check = tag == "health" ? given.Attribute("type") : nullptr;
    std::string const place =
        "<" + tag + (check != nullptr ? " type=" + quoted(check) : "") + "> in line " + std::to_string(given.GetLineNum());
    DescribedElement const described = described_element(tag, check);
    if (described.since > release) return place;
    for (auto const* const table : described.tables)
        for (Attribute const& row : *table)
            if (row.since > release && given.Attribute(std::string(row.name).c_str()) != nullptr)
                return "the attribute '" + std::string(row.name) + "' of " + place;
    for (auto const* child = given.FirstChildElement(); child != nullptr; child = child->NextSiblingElement())
        if (auto found = addition_within(*child, release)) return found;
    return std::nullopt;
}

}  // namespace

std::optional<std::string> addition_after(Release release, std::string const& xml) {
    tinyxml2::XMLDocument document;
    document.Parse(xml.data(), xml.size());
    return document.RootElement() != nullptr ? addition_within(*document.RootElement(), release) : std::nullopt;
}

}  // namespace clusterd
