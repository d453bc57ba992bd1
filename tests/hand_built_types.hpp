// For tests that build a Spec by hand and are linked without config/: gives a resource its type and that type's traits.
// It knows only the types that those tests use. tests/unit/config/descriptors_test.cpp compares it with the descriptors.
#pragma once

#include "clusterd/core/model/spec.hpp"

#include <map>
#include <string>

namespace clusterd {

inline std::map<std::string, ResourceTraits> const& hand_built_traits() {
    static std::map<std::string, ResourceTraits> const traits{
        {"disk", {.on_shared_disk = true, .reservable = true}},
        {"dummy", {.may_freeze = true}},
        {"filesystem", {.on_shared_disk = true, .may_freeze = true}},
        {"ip-address", {.floating_address = true, .leads_clients_here = true, .may_freeze = true}},
        {"mirror", {.mirrored = true, .may_freeze = true}},
        {"process", {.may_freeze = true}},
        {"script", {}},
        {"service", {.may_freeze = true}},
    };
    return traits;
}

inline void set_type(ResourceSpec& resource, std::string const& type) {
    resource.type = type;
    resource.traits = hand_built_traits().at(type);
}

}  // namespace clusterd
