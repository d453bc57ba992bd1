// The text that clusterd exchanges with a fence agent (the Fence Agent API of ClusterLabs). Pure.
#pragma once

#include <set>
#include <string>
#include <string_view>

namespace clusterd {

inline constexpr std::size_t max_fence_metadata = 1U << 20;

// The agent's standard input: the lines NAME=VALUE of `parameters`, and `action` as the last line. Lines that would make the
// agent do something other than `action` are left out.
std::string fence_agent_input(std::string_view parameters, std::string_view action);

// The actions that an agent's metadata lists. Empty if `output` is not metadata, or is longer than max_fence_metadata.
std::set<std::string> fence_agent_actions(std::string_view output);

// The default of the parameter `method` in an agent's metadata, or an empty string. The same size limit applies.
std::string fence_agent_default_method(std::string_view output);

}  // namespace clusterd
