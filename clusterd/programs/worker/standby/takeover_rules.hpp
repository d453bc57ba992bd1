// The part of `check-standby` that needs both nodes' reports or the decision. It makes no system calls.
#pragma once

#include "clusterd/adapters/hosts/resource_context.hpp"
#include "clusterd/core/model/decision.hpp"
#include "clusterd/wire/readiness.hpp"

namespace clusterd {

// Whether the owner has to inspect this resource too, so that the nodes' settings can be compared.
bool has_settings(ResourceSpec const& resource);

struct SettingDifference {
    std::string standby, owner, group, resource;
    Setting here;       // On the standby.
    std::string there;  // The owner's value.
    bool breaks_takeover = false;
};
std::vector<SettingDifference> differing_settings(Readinesses const& both, Spec const& spec, Decision const& decision);

// Adds to each standby the settings in which it differs from the owner.
void add_differences(Readinesses& both, Spec const& spec, Decision const& decision);

// Adds the reasons why the cluster would not give a group to a node, although the machine could run it.
void add_placement_limits(Readinesses& both, Spec const& spec, Decision const& decision, std::int64_t wall_ms);

}  // namespace clusterd
