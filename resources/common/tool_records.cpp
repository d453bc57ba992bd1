// See tool_records.hpp.
#include "resources/common/tool_records.hpp"

#include "clusterd/core/model/text.hpp"

namespace clusterd {

std::vector<ToolRecord> tool_records(std::string_view output, char separator, std::string_view key, std::size_t fields) {
    std::vector<ToolRecord> records;
    for (std::string_view line : split_lines(output.substr(0, largest_tool_output))) {
        ToolRecord record;
        for (std::size_t end = 0; end != std::string_view::npos && record.size() <= fields;) {
            end = line.find(separator);
            record.emplace_back(trim(line.substr(0, end)));
            if (end != std::string_view::npos) line.remove_prefix(end + 1);
        }
        if (record.size() == fields && record.front() == key) records.push_back(std::move(record));
    }
    return records;
}

}  // namespace clusterd
