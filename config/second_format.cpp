// See second_format.hpp.
#include "config/second_format.hpp"

#include <tinyxml2.h>

namespace clusterd {
namespace {

std::optional<std::string> third_format_in(tinyxml2::XMLElement const& element) {
    std::string const tag = element.Name();
    auto const place = [&] { return "<" + tag + "> in line " + std::to_string(element.GetLineNum()); };
    if (tag == "files" || tag == "expected-difference") return place();
    for (char const* const name : {"trial", "client-check", "http-port", "finish-connections", "mail", "password-for"})
        if (element.Attribute(name) != nullptr) return "the attribute '" + std::string(name) + "' of " + place();
    for (auto const* child = element.FirstChildElement(); child != nullptr; child = child->NextSiblingElement())
        if (auto found = third_format_in(*child)) return found;
    return std::nullopt;
}

}  // namespace

std::optional<std::string> addition_to_second_format(std::string const& xml) {
    tinyxml2::XMLDocument document;
    document.Parse(xml.data(), xml.size());
    return document.RootElement() != nullptr ? third_format_in(*document.RootElement()) : std::nullopt;
}

}  // namespace clusterd
