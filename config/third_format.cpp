// See third_format.hpp.
#include "config/third_format.hpp"

#include "clusterd/core/model/mirrors.hpp"

#include <algorithm>

namespace clusterd {

std::optional<std::string> addition_to_third_format(Spec const& spec) {
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& resource : group.resources) {
            if (resource.type == "data") return "<data> in line " + std::to_string(resource.line);
            if (resource.type == "filesystem" && resource.attributes.contains("quota"))
                return "the attribute 'quota' in line " + std::to_string(resource.line);
            if (resource.type == "accounts") return "<accounts> in line " + std::to_string(resource.line);
            if (resource.attributes.contains("udp-ports"))
                return "the attribute 'udp-ports' in line " + std::to_string(resource.line);
            if (resource.attributes.contains("binlog-format"))
                return "the attribute 'binlog-format' in line " + std::to_string(resource.line);
            if (resource.attributes.contains("compare-every"))
                return "the attribute 'compare-every' in line " + std::to_string(resource.line);
            if (resource.type == "service" && std::ranges::count(resource.health, "process", &HealthSpec::type) > 0)
                return "a check of the processes of the <service> in line " + std::to_string(resource.line);
            if (resource.traits.mirrored && replicated_resource(group) != nullptr)
                return "a <mirror> beside a replicated resource in line " + std::to_string(resource.line);
        }
    }
    return std::nullopt;
}

}  // namespace clusterd
