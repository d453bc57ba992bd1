// Reads the configuration, the arguments and the environment of a running service.
#pragma once

#include "clusterd/features/standby/model/messages/inquiry.hpp"

namespace clusterd::clients {

// It only compares the stamp if nothing has changed. `process` is the ID of the service's first process, or empty.
void refresh_reading(Service& service, std::string const& process);

}  // namespace clusterd::clients
