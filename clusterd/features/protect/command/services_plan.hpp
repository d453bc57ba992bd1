// Gives a fate to each service that runs only on this node, including the mail transfer agent. Failures are thrown as Stop.
#pragma once

#include "clusterd/features/protect/command/survey.hpp"

namespace clusterd::tool::protect {

// Asks the other node, and adds to the plan what stays, what is at risk, and what the other node gets for its mail.
void plan_services(Site const& site, ProtectOptions const& requested, Protection& protection);

// The other node has the agent's packages by now. It is safe to repeat.
void set_up_mail(procedures::MachinePair& pair, Protection const& protection);

}  // namespace clusterd::tool::protect
