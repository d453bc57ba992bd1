// What a driver or an inspection must know about a resource's node and group. It makes no system calls.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/wire/readiness.hpp"

#include <set>

namespace clusterd {

// Where the resource or its checks list an interface or address for each node, keeps only that of `node`.
void choose_values_of_node(ResourceSpec& resource, std::string const& node);

// The processes and scripts whose files may appear only when something else has started, such as a filesystem.
std::set<std::string> commands_with_provided_files(Spec const& spec);

// The attribute `unit-rules` (wire/unit_rules.hpp) of each resource that obeys its unit.
std::map<std::string, std::string> rules_of_units(Spec const& spec);

// Builds the requests for the resources of one group. The arguments must outlive the object.
class InspectionRequests {
public:
    InspectionRequests(Spec const& spec, GroupSpec const& group, std::optional<Readiness> const& peer);
    InspectionRequest of(ResourceSpec const& resource, bool owned) const;

private:
    Spec const& spec_;
    GroupSpec const& group_;
    std::optional<Readiness> const& peer_;
    InspectionRequest common_;
};

}  // namespace clusterd
