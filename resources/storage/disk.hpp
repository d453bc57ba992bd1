// The resource type `disk`: a disk that both nodes reach is there, is the right one and answers; and, with protection="reservation", refuses the
// other node's writes while it is online here (reservation.hpp). What is on it depends on it.
//
// It writes no data: its state is a file in the run directory (state_file.hpp), with the key of its reservation. A disk that hangs holds up neither
// a call nor its host: whatever asks it does so in a thread that can be left behind (patience.hpp).
#pragma once

#include "resources/driver.hpp"

namespace clusterd {

DriverPtr make_disk_driver(ResourceSpec const& resource, DriverContext context);

}  // namespace clusterd
