#include "config/edit/sync_mounts.hpp"

#include "clusterd/core/model/text.hpp"
#include "config/attributes.hpp"
#include "config/edit/xml_text.hpp"
#include "config/file_sets.hpp"

#include <algorithm>

namespace clusterd::editing {

std::vector<std::string> unsynced_filesystems(GroupSpec const& group, std::vector<std::string> const& paths) {
    auto const holds_path = [&paths](ResourceSpec const& resource) {
        std::string const mount = clusterd::Attributes(resource.attributes).text("mount");
        return !mount.empty() && std::ranges::any_of(paths, [&mount](std::string const& path) { return lies_within(path, mount); });
    };
    std::vector<std::string> names;
    for (ResourceSpec const& each : group.resources) {
        clusterd::Attributes const given(each.attributes);
        std::string const type = given.text("type");
        if (each.type != "filesystem" || !(type.starts_with("ext") || type == "xfs" || type == "btrfs") ||
            ("," + given.text("options") + ",").find(",sync,") != std::string::npos)
            continue;
        auto const is_on_it = [&](ResourceSpec const& data) {
            return data.type == "data" && data.attributes.at("storage") == each.name && holds_path(data);
        };
        if (holds_path(each) || std::ranges::any_of(group.resources, is_on_it)) names.push_back(each.name);
    }
    return names;
}

std::string with_sync_option(std::string const& xml, std::vector<std::string> const& filesystems) {
    TextEditor editor(xml);
    for (ElementText const& group : outline_of(xml).children)
        for (ElementText const& each : group.children) {
            if (each.tag != "filesystem" || std::ranges::count(filesystems, trim(each.value("name"))) == 0) continue;
            if (AttributeText const* const options = each.attribute("options"))
                editor.change(*options, options->value.empty() ? "sync" : options->value + ",sync");
            else
                editor.add(each, "options", "sync");
        }
    return editor.result();
}

}  // namespace clusterd::editing
