#include "config/credential_files.hpp"
#include "config/file_sets.hpp"
#include "config/types.hpp"

#include <tinyxml2.h>

namespace clusterd {
namespace {

// A Config does not keep its alerts, and the worker's loop has no time to parse the whole text again.
Telling secret_files_of_alerts(std::string_view xml) {
    Telling telling;
    for (std::size_t start = xml.find('<'); start != std::string_view::npos;) {
        std::string_view const rest = xml.substr(start);
        start = xml.find('<', rest.starts_with("<!--") ? xml.find("-->", start) : start + 1);
        if (!rest.starts_with("<alert")) continue;
        std::string tag(rest.substr(0, rest.rfind('>', rest.find('<', 1))));
        tag += tag.ends_with('/') ? ">" : "/>";
        tinyxml2::XMLDocument document;
        if (document.Parse(tag.c_str()) != tinyxml2::XML_SUCCESS) continue;
        for (Attribute const& attribute : element("alert").attributes) {
            char const* const path = document.RootElement()->Attribute(std::string(attribute.name).c_str());
            if (attribute.secret_file && path != nullptr) telling.alerts.emplace_back().header_file = path;
        }
    }
    return telling;
}

}  // namespace

std::vector<std::string> shared_secret_files(Config const& config) {
    std::vector<std::string> paths;
    for (CredentialFile& file : credential_files(config.spec, secret_files_of_alerts(config.xml)))
        if (!file.may_differ) paths.push_back(std::move(file.path));
    return paths;
}

}  // namespace clusterd
