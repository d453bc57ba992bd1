// The result of a readiness inspection in a form that is easy to match.
#pragma once

#include "resources/common/readiness.hpp"

#include <map>
#include <string>

namespace clusterd {

struct Inspected {
    std::string lacks, remarks;  // one line for each
    std::vector<Setting> settings;
};

inline Inspected inspected(std::string type, std::map<std::string, std::string> attributes, InspectionRequest const& request = {}) {
    ResourceSpec resource;
    resource.name = "web";
    resource.type = std::move(type);
    resource.attributes = std::move(attributes);
    Inspection const found = inspect_resource(resource, request);
    Inspected result{"", "", found.settings};
    for (Finding const& lack : found.lacks) result.lacks += lack.message + "\n";
    for (Finding const& remark : found.remarks) result.remarks += remark.message + "\n";
    return result;
}

}  // namespace clusterd
