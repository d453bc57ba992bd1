// Performs the actions of wire/actions/setup/ that change a machine.
#pragma once

#include "clusterd/operations/procedures/performer.hpp"

namespace clusterd::procedures {

// SaveTree puts its copies into the directory `attachments`.
void offer_file_actions(Performer& performer, std::string const& attachments);
void offer_firewall_actions(Performer& performer);
void offer_vote_actions(Performer& performer);
void offer_daemon_actions(Performer& performer);

bool has_cluster_state();

}  // namespace clusterd::procedures
