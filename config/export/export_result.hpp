// What an export produces: files, and a list of what does not carry over.
#pragma once

#include <map>
#include <string>
#include <vector>

namespace clusterd::exporting {

struct ExportNote {
    int line = 0;  // In the configuration. It is 0 for the cluster as a whole.
    std::string subject;
    std::string text;
};

struct ExportResult {
    std::map<std::string, std::string> files;  // The contents by file name.
    std::vector<ExportNote> notes;
    std::vector<std::string> stopped_groups;  // They lack a resource, so Pacemaker must not start them yet.
};

}  // namespace clusterd::exporting
