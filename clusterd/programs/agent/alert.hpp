// Tells somebody of an event of the cluster, as <alert> wants it: runs a command, or posts JSON to a URL. May block until its timeout.
//
// Called by the agent host; when and how often it is tried is the worker's business (clusterd/programs/worker/history/alerts.hpp).
#pragma once

#include "clusterd/wire/host_message.hpp"

#include <string>

namespace clusterd {

// Empty: it got through. Else why not, in a line that holds no secret.
std::string send_alert(host::Alert const& alert);

}  // namespace clusterd
