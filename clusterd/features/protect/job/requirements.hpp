// Gives a node the accounts and packages of an application, without starting it.
#pragma once

#include "clusterd/operations/procedures/performer.hpp"

namespace clusterd::procedures {

// The actions of wire/actions/applications.hpp, and ReleaseJobs.
void offer_requirement_actions(Performer& performer);

}  // namespace clusterd::procedures
