// The type `service`: a systemd unit. Attributes: unit, stop-signal, warm. For timers and sockets, see triggered_unit.hpp.
//
// systemd starts and stops it, and says by a signal when it fails: nothing polls. While the resource is configured here, a drop-in in /run
// takes Restart= from the unit: it is the cluster that starts it again, or what the guard kills would come back by itself. The guard knows
// the unit's cgroup before the unit is started, and ends it with the permit.
//
// Unless the resource is warm, a condition (unit_files.hpp) keeps the unit from starting while the resource is offline here. A unit that starts
// in spite of it is reported, so that the cluster stops it, and a start never adopts it: it may have opened the directory under a mount point.
#pragma once

#include "resources/driver.hpp"

namespace clusterd {

DriverPtr make_service_driver(ResourceSpec const& resource, DriverContext context);

}  // namespace clusterd
