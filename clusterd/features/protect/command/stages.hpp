// Gives the procedure of model/protection_steps.hpp its work. A second run plans only what is not done.
#pragma once

#include "clusterd/features/protect/command/survey.hpp"

namespace clusterd::tool::protect {

// Takes the lock of procedures. Throws Stop unless both nodes can take part.
void connect_to_pair(std::optional<DaemonPair>& pair, Options const& options, bool yes);

// Gives the other node the accounts, packages and directories of the plan. See provision_with_packages() for `copy_settings`.
void provision_peer_for(DaemonPair& pair, Protection const& protection, std::function<void()> const& copy_settings);

// `active` is the configuration that the plan was made for. Throws Stop.
void run_stages(std::optional<DaemonPair>& pair, Protection const& protection, std::string const& active);

// The member "steps" of a dry run.
JsonValue planned_steps(Protection const& protection);
// The sentences of those steps, and of the wait for a replica.
Texts planned_changes(Protection const& protection);

}  // namespace clusterd::tool::protect
