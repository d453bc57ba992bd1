// See third_format.hpp.
#include "config/third_format.hpp"

#include "clusterd/core/model/mirrors.hpp"

namespace clusterd {

std::optional<std::string> addition_to_third_format(Spec const& spec) {
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& resource : group.resources) {
            if (resource.type == "data") return "<data> in line " + std::to_string(resource.line);
            if (resource.attributes.contains("udp-ports"))
                return "the attribute 'udp-ports' in line " + std::to_string(resource.line);
            if (resource.traits.mirrored && replicated_resource(group) != nullptr)
                return "a <mirror> beside a replicated resource in line " + std::to_string(resource.line);
        }
    }
    return std::nullopt;
}

}  // namespace clusterd
