// What the driver and the checks of a resource that obeys its unit learn from the worker, in the attribute `unit-rules`.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace clusterd {

struct UnitRules {
    bool keeps_restart = false;  // The unit's Restart= holds.
    // The paths that follow the group. The standby refuses a change of `tested_files` that fails its test.
    std::vector<std::string> files = {}, tested_files = {}, data = {};
};

std::string unit_rules_json(UnitRules const& rules);
std::optional<UnitRules> read_unit_rules(std::map<std::string, std::string> const& attributes);

}  // namespace clusterd
