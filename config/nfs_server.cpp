#include "config/nfs_server.hpp"

#include "clusterd/core/model/names.hpp"
#include "config/attributes.hpp"
#include "config/builder/depends.hpp"

#include <algorithm>
#include <optional>

namespace clusterd {
namespace {

std::string_view moving_nfs_unit(ResourceSpec const& resource) {
    Attributes const given(resource.attributes);
    if (resource.type != "service" || given.text("runs") == "both") return {};
    std::string const unit = given.text("unit");
    if (unit == kernel_nfs_unit || unit == "nfs-kernel-server.service") return kernel_nfs_unit;
    return unit == ganesha_unit ? ganesha_unit : std::string_view();
}

// The alternatives of an `or` are left out.
std::set<std::string> required_names(Dependency const& depends) {
    if (depends.kind == Dependency::Kind::name) return {depends.name};
    std::set<std::string> names;
    if (depends.kind == Dependency::Kind::all)
        for (Dependency const& child : depends.children) names.merge(required_names(child));
    return names;
}

}  // namespace

std::string_view nfs_server_with_grace(GroupSpec const& group) {
    for (ResourceSpec const& resource : group.resources) {
        if (resource.type == "file-share" && Attributes(resource.attributes).yes("grace")) return ganesha_unit;
        if (std::string_view const unit = moving_nfs_unit(resource); !unit.empty()) return unit;
    }
    return {};
}

void start_nfs_server_last(GroupSpec& group) {
    auto const server = std::ranges::find_if(group.resources, [](auto const& each) { return !moving_nfs_unit(each).empty(); });
    if (server == group.resources.end()) return;
    std::set<std::string> const later = with_dependents(group, server->name);
    std::optional<std::set<std::string>> common;
    for (ResourceSpec const& address : group.resources) {
        if (address.type != "ip-address" || !later.contains(address.name)) continue;
        std::set<std::string> required = required_names(address.depends);
        if (common) std::erase_if(required, [&](std::string const& name) { return !common->contains(name); });
        common = std::move(required);
    }
    for (ResourceSpec const& each : group.resources)
        if (common && common->contains(each.name) && !with_dependencies(group, each.name).contains(server->name))
            also_depend_on(server->depends, each.name);
}

}  // namespace clusterd
