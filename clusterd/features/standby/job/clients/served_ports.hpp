// Finds out on which ports the owner's servers listen.
#pragma once

#include "clusterd/features/standby/model/messages/client_survey.hpp"

namespace clusterd::clients {

// Adds the servers' ports that the configuration does not name, and notes for each port where the owner listens. It also gives
// each service of the inquiry its listeners, its contacts, its reading and its condition.
void complete_ports(Survey& survey);

}  // namespace clusterd::clients
