// Parses the tables that LVM, ZFS, podman, Docker and virsh print for scripts. Warnings arrive in the same text, so a row is
// recognised by its first field. Pure; any bytes give rows or none.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

inline constexpr std::size_t largest_tool_output = 1U << 20;  // The rest of a longer text is ignored.

using ToolRecord = std::vector<std::string>;

// The lines that have exactly `fields` fields, of which the first is `key`. The spaces around each field are removed.
std::vector<ToolRecord> tool_records(std::string_view output, char separator, std::string_view key, std::size_t fields);

}  // namespace clusterd
