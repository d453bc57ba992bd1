// Notices that an administrator has changed a setting which an attribute of the resource overrules, such as MariaDB's `datadir`.
#pragma once

#include "clusterd/platform/os/unit_files.hpp"
#include "resources/replication/engine.hpp"
#include "resources/replication/server_process.hpp"

namespace clusterd {

// Call this at each start. Returns sentences about what has changed since the start before, or an empty text.
inline std::string changes_without_effect(std::string const& resource, std::vector<OverruledSetting> const& settings) {
    std::string const path = note_on_copy(resource, "overruled"), before = unit_files::read_text(path);
    std::string present = "\n", sentences;
    for (OverruledSetting const& each : settings) {
        std::string const line = each.name + "=" + each.value + "\n";
        present += line;
        if (each.value.empty() || each.value == each.in_effect || before.empty() || before.find("\n" + line) != std::string::npos)
            continue;
        sentences += std::string(sentences.empty() ? "" : " ") + "The new value of " + each.name +
                     " has no effect, because the attribute '" + each.attribute +
                     "' decides that. Change it with 'clusterctl edit'.";
    }
    if (!path.empty() && !settings.empty() && present != before) unit_files::replace_text(path, present);
    return sentences;
}

}  // namespace clusterd
