// The driver of a replicated resource. It is the same for all servers; an Engine does what is specific to one.
//
// start() promotes and stop() demotes. The guard is armed from before a promotion until the demotion is confirmed, so that it
// kills a primary when the permit expires. A thread watches the server, and reports its state to the core.
#pragma once

#include "resources/driver.hpp"
#include "resources/replication/engine.hpp"

namespace clusterd {

DriverPtr make_replicated_driver(ResourceSpec const& resource, DriverContext context, std::unique_ptr<Engine> engine);

}  // namespace clusterd
