#include "config/profiles/profile.hpp"

#include "config/text/values.hpp"

#include <fmt/format.h>
#include <tinyxml2.h>

#include <fnmatch.h>
#include <algorithm>
#include <map>

namespace clusterd {
namespace {

// The result says what is wrong with the element.
std::string add_to_profile(Profile& profile, tinyxml2::XMLElement const& element) {
    std::map<std::string, std::pair<std::string, std::vector<std::string>*>> const lists{
        {"data", {"path", &profile.data}},
        {"files", {"path", &profile.files}},
        {"local", {"path", &profile.local}},
        {"unprotected", {"path", &profile.unprotected}},
        {"client", {"library", &profile.clients}},
        {"advice", {"text", &profile.advice}},
        {"health", {"port", nullptr}}};
    auto const known = lists.find(element.Name());
    if (known == lists.end()) return "unknown element; use data, files, local, unprotected, client, advice or health";
    auto const& [attribute, list] = known->second;
    tinyxml2::XMLAttribute const* const given = element.FirstAttribute();
    if (given == nullptr || given->Name() != attribute || given->Next() != nullptr || !element.NoChildren())
        return fmt::format("<{}> takes only the attribute '{}'", known->first, attribute);
    if (attribute == "path" && given->Value()[0] != '/') return "the path must be absolute";
    if (list != nullptr) {
        list->emplace_back(given->Value());
        return {};
    }
    bool const is_port = given->QueryIntValue(&profile.port) == tinyxml2::XML_SUCCESS && profile.port > 0 && profile.port < 65536;
    return is_port ? "" : "the port must be a number from 1 to 65535";
}

}  // namespace

Result<Profile> parse_profile(std::string_view xml) {
    if (xml.size() > longest_profile) return Error{"a profile has at most 16 KiB"};
    tinyxml2::XMLDocument document;
    if (document.Parse(xml.data(), xml.size()) != tinyxml2::XML_SUCCESS)
        return Error{fmt::format("line {}: this is not well-formed XML", document.ErrorLineNum())};
    tinyxml2::XMLElement const* const root = document.RootElement();
    if (root == nullptr || std::string_view(root->Name()) != "application" || root->Attribute("units") == nullptr)
        return Error{"a profile begins with <application units=\"...\">"};
    Profile profile{.units = split_blanks(root->Attribute("units")),
                    .is_stateless = root->Attribute("stateless", "yes") != nullptr};
    for (tinyxml2::XMLElement const* element = root->FirstChildElement(); element != nullptr;
         element = element->NextSiblingElement())
        if (std::string const wrong = add_to_profile(profile, *element); !wrong.empty())
            return Error{fmt::format("line {}: {}", element->GetLineNum(), wrong)};
    return profile;
}

bool matches_any(std::vector<std::string> const& patterns, std::string const& name) {
    return std::ranges::any_of(patterns,
                               [&name](std::string const& pattern) { return ::fnmatch(pattern.c_str(), name.c_str(), 0) == 0; });
}

}  // namespace clusterd
