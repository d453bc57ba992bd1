// See third_format.hpp.
#include "config/third_format.hpp"

#include "clusterd/core/model/mirrors.hpp"

#include <algorithm>

namespace clusterd {
namespace {

std::string attribute_after_third_format(ResourceSpec const& resource) {
    if (resource.type == "filesystem" && resource.attributes.contains("quota")) return "quota";
    for (char const* const name : {"udp-ports", "binlog-format", "compare-every"})
        if (resource.attributes.contains(name)) return name;
    return {};
}

}  // namespace

std::optional<std::string> addition_to_third_format(Spec const& spec) {
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& resource : group.resources) {
            if (resource.type == "data") return "<data> in line " + std::to_string(resource.line);
            if (resource.type == "accounts") return "<accounts> in line " + std::to_string(resource.line);
            if (std::string const name = attribute_after_third_format(resource); !name.empty())
                return "the attribute '" + name + "' in line " + std::to_string(resource.line);
            if (resource.type == "service" && std::ranges::count(resource.health, "process", &HealthSpec::type) > 0)
                return "a check of the processes of the <service> in line " + std::to_string(resource.line);
            if (resource.traits.mirrored && replicated_resource(group) != nullptr)
                return "a <mirror> beside a replicated resource in line " + std::to_string(resource.line);
        }
    }
    return std::nullopt;
}

}  // namespace clusterd
