// Seals the mount point of a <filesystem> while nothing is mounted there (resources/data/seal.hpp).
#pragma once

#include "resources/driver.hpp"

namespace clusterd {

// Returns `plain` itself if the mount point can never be sealed.
DriverPtr with_sealed_mount_point(DriverPtr plain, ResourceSpec const& resource, DriverContext const& context);

}  // namespace clusterd
