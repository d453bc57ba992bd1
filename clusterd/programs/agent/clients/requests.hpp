// The connections that the clients' view opens. Each is new, and takes at most two seconds.
#pragma once

#include "clusterd/wire/client_survey.hpp"

namespace clusterd::clients {

void request_as_owner(Port& port);
void request_as_standby(Port& port);
// Does nothing unless the port is known to speak TLS.
void read_certificate(Port& port);

}  // namespace clusterd::clients
