// Reads a unit's settings from its files, as the next boot would, and finds those that would keep it from starting.
#pragma once

#include <string>
#include <vector>

namespace clusterd {

struct UnitSetting {
    std::string file = {}, key = {}, value = {};
};

// An empty assignment removes the earlier ones of its key. Only the first MiB of each file is read.
std::vector<UnitSetting> read_unit_settings(std::vector<std::string> const& files);
// Empty unless the setting requires a file, program or group that is missing.
std::string what_setting_lacks(UnitSetting const& setting);

}  // namespace clusterd
