// Finds out on which ports the owner's servers listen.
#pragma once

#include "clusterd/features/standby/model/messages/client_survey.hpp"
#include "clusterd/features/standby/model/messages/firewall_trial.hpp"

namespace clusterd::clients {

// Adds the servers' ports that the configuration does not name, and notes for each port where the owner listens. It also gives
// each service of the inquiry its listeners, its contacts, its reading and its condition.
void complete_ports(Survey& survey);

// One entry for each socket of these servers that another machine could reach.
std::vector<procedures::ServedPort> public_ports_of(std::vector<procedures::PortOwner> const& owners);

}  // namespace clusterd::clients
