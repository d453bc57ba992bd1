// What changes in the elements that `setup` or `add service` has written, when their application is protected. Pure.
#pragma once

#include "clusterd/features/protect/machine/plan.hpp"
#include "config/profiles/profile.hpp"

namespace clusterd::tool::protect {

// Two servers that run at once cannot share state, so a group that gets some no longer lets connections finish. Adds a note.
std::string without_finishing(std::string const& xml, applications::Plan& plan);

// A check with patience follows its unit to another port. Adds a note for each.
std::string with_present_ports(std::string const& xml, applications::Facts const& facts, applications::Plan& plan);

// Makes the group's services start after its databases. `spec` is the parsed `xml`.
std::string with_database_dependencies(std::string const& xml, Spec const& spec, std::string const& group);

// Shares and print queues wait for their server, and the group's addresses wait for them all.
std::string with_servers_before_address(std::string const& xml, GroupSpec const& group, Profiles const& profiles);

// The group's shares and print queues whose server is one of the units.
procedures::Texts shares_of_units(GroupSpec const& group, procedures::Texts const& units);

}  // namespace clusterd::tool::protect
