// Tries a copy of this node's firewall, in a network namespace that has the node's interfaces and addresses but no way out.
// The real firewall sees no probe, so it logs and bans nobody.
#pragma once

#include "clusterd/features/standby/job/firewall/site_rules.hpp"
#include "clusterd/features/standby/model/messages/firewall_trial.hpp"

namespace clusterd::firewalls {

// It throws if the copy cannot be made.
procedures::Texts try_copy(SiteRules const& rules, procedures::TryFirewall const& trial);

}  // namespace clusterd::firewalls
