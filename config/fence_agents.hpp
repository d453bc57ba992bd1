// What clusterd knows about the agents of the package fence-agents without running them. Pure.
#pragma once

#include "clusterd/core/model/spec.hpp"

#include <string>
#include <vector>

namespace clusterd {

// `agent` is a name or a path.
bool is_storage_fence_agent(std::string const& agent);

// Whether the agent's action `reboot` may report success before the power is off if its parameter `method` has this value.
bool fence_method_reports_early(std::string const& agent, std::string const& method);

// The timeout of a device whose <fence> sets none: at least `usual`, and enough for the agent to power a node off and on.
Duration default_fence_timeout(ResourceSpec const& device, Duration usual);

// Warnings about a valid <fence>.
std::vector<std::string> fence_warnings(FenceSpec const& fence, Spec const& spec);

}  // namespace clusterd
