// Sends a request to a duty of the daemon (duties/duty.hpp), and waits up to ten minutes for the answer.
#pragma once

#include "clusterd/programs/clusterctl/client/daemon.hpp"

#include <functional>
#include <string>

namespace clusterd::tool {

// `request` is "DUTY/VERB", and `body` is JSON. An empty `node` means the daemon's own node.
// The status is 404 if the daemon is too old for the request, and 409 for the duty's error. A missing role throws Stop.
Reply try_duty(Daemon& daemon, std::string const& request, std::string const& body = "{}", std::string const& node = {});
// Returns the answer's JSON, and throws Stop for every failure. After an error of the duty, it asks again if `retries` says so.
std::string ask_duty(Daemon& daemon, std::string const& request, std::string const& body = "{}", std::string const& node = {},
                     std::function<bool()> const& retries = {});

}  // namespace clusterd::tool
