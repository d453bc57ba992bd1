// The default health checks of the servers of shares and print queues. Pure.
#pragma once

#include "clusterd/core/model/spec.hpp"

namespace clusterd {

// Gives smbd and cupsd a health check if they have none. The shares and queues of a checked server get the attribute
// `server-checked`, which cannot be written. They then leave a hang to that check, so that the server is what restarts.
void add_server_checks(Spec& spec);

}  // namespace clusterd
