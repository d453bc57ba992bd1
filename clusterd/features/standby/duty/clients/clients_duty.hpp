// The duty `clients` (docs/clients.md). Each node runs rounds for its own network and for the groups that it owns, and the peer
// takes the client's part in them. features/standby/model/messages/client_survey.hpp lists the steps of a round.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd::clients {

std::unique_ptr<Duty> make_clients_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd::clients
