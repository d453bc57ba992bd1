// A device that takes a node's power away, by Debian's fence agents (package fence-agents) as they are: `start` switches the node off and ends online once
// the agent has confirmed it; `probe` asks whether the device answers and ends offline (it is ready) or failed. Nobody owns such a "resource": the worker
// asks for both (clusterd/programs/worker/votes/fences.hpp). Attributes: agent, action, param:NAME and param-file:NAME of <fence>.
//
// `start` ends offline instead if the agent has succeeded but may have left the node running, although <fence> doesn't say cuts="storage".
// If it ends online with a message, the node is off and could not be switched on again. `probe` has the message fence_status_off if the power is off.
// With cuts="storage", `probe` ends online if the node has access to the storage (or the agent has no `status`), and offline if not.
//
// The agent reads its parameters from its standard input, as the Fence Agent API says, so that no secret is in anybody's list of processes.
#pragma once

#include "resources/driver.hpp"

namespace clusterd {

DriverPtr make_fence_device_driver(ResourceSpec const& resource, DriverContext context);

}  // namespace clusterd
