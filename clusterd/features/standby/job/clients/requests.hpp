// The connections with which the clients' view repeats health checks. Each is new, and takes at most two seconds.
#pragma once

#include "clusterd/features/standby/model/messages/client_survey.hpp"

namespace clusterd::clients {

void request_as_owner(Port& port);
void request_as_standby(Port& port);

}  // namespace clusterd::clients
