// Plans the <files> elements that keep the service's configuration equal on both nodes. Failures are thrown as Stop.
#pragma once

#include "clusterd/features/setup/command/session.hpp"

namespace clusterd::tool::setup {

machine::FirstCopy plan_copy_between(Machine& from, Machine& to, machine::ProposalOrder const& order,
                                     std::vector<FilesSpec> const& existing);
// Sets Plan::copy, and changes nothing.
void plan_file_copies(Session& session);
// The sets in which the first copy changes something.
std::vector<FilesSpec> unequal_sets(machine::FirstCopy const& copy);

}  // namespace clusterd::tool::setup
