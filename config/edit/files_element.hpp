// Writes the <files> elements that `setup` and `add` propose. Pure.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "config/edit/xml_text.hpp"

namespace clusterd::editing {

// Such as "web-config" or "web-certificate". The caller makes the name unique.
inline std::string files_name(std::string const& stem, std::string const& path) {
    std::string const start = stem.substr(0, 40);
    if (path.starts_with("/etc/default/") || path.starts_with("/etc/sysconfig/")) return start + "-options";
    if (path.ends_with(".key") || path.ends_with("key.pem")) return start + "-key";
    return start + (path.ends_with(".pem") || path.ends_with(".crt") || path == "/etc/letsencrypt" ? "-certificate" : "-config");
}

inline std::string files_element(FilesSpec const& files) {
    std::string patterns;
    for (std::string const& pattern : files.exclude) patterns += (patterns.empty() ? "" : " ") + pattern;
    Attributes attributes{
        {"name", files.name}, {"path", files.path}, {"validate", files.validate}, {"reload", files.reload}, {"exclude", patterns}};
    std::erase_if(attributes, [](auto const& attribute) { return attribute.second.empty(); });
    return start_tag("files", attributes, true);
}

}  // namespace clusterd::editing
