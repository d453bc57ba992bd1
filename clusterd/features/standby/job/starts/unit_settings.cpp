#include "clusterd/features/standby/job/starts/unit_settings.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/standby/job/starts/line_formats.hpp"
#include "resources/common/inspection_tools.hpp"

#include <grp.h>
#include <unistd.h>

namespace clusterd {

std::vector<UnitSetting> read_unit_settings(std::vector<std::string> const& files) {
    std::vector<UnitSetting> settings;
    for (std::string const& file : files) {
        std::string const text = read_inspected_file(file).value_or("");
        for (std::string_view const line : split_lines(text)) {
            auto const assignment = unit_assignment(line);
            if (!assignment) continue;
            std::string const key(assignment->first);
            std::string const value(assignment->second);
            if (value.empty())
                std::erase_if(settings, [&key](UnitSetting const& earlier) { return earlier.key == key; });
            else
                settings.push_back({file, key, value});
        }
    }
    return settings;
}

std::string what_setting_lacks(UnitSetting const& setting) {
    std::string const& key = setting.key;
    bool const is_command = key.starts_with("ExecStart") || key == "ExecCondition";
    std::string const value = is_command ? setting.value.substr(0, setting.value.find_first_of(" \t")) : setting.value;
    if (value.find_first_of("%$*?[\\") != std::string::npos) return {};
    if (value.find_first_not_of("0123456789") == std::string::npos) return {};
    if (key == "Group" && ::getgrnam(value.c_str()) == nullptr) return "the group " + value + " does not exist";
    // A prefix makes the path optional or negates the condition, and /run is filled anew at each boot.
    if (!value.starts_with('/') || value.starts_with("/run/")) return {};
    if (is_command && value.ends_with("/bin/false")) return value + " always fails";
    if (is_command) return find_program(value).empty() ? value + " is missing or is not executable" : "";
    bool const is_path =
        key == "EnvironmentFile" || key == "WorkingDirectory" || key.starts_with("ConditionPath") || key.starts_with("AssertPath");
    return is_path && ::access(value.c_str(), F_OK) != 0 ? value + " does not exist" : "";
}

}  // namespace clusterd
